const $ = id => document.getElementById(id);
const MINUTE = 60_000;

/** What this browser wants to see. */
const wanted = { find: '', state: '', sort: '', rows: 100, changes: 5, all: false };

/** The last answer of the server, and how far its clock is ahead of this one. */
let last = null;
let ahead = 0;
/** What somebody has typed, until the page is closed. */
const remembered = { who: '', token: '' };

let opened = null; // the lease that the dialog shows
let turn = 0;
let timer = 0;
let unreachableSince = null;

/** Creates an element. Every text becomes a text node, so nothing of it can be markup. */
function element(name, className, ...content) {
  const created = document.createElement(name);
  if (className) created.className = className;
  created.append(...content);
  return created;
}

/** These characters hide text or change its order. */
const TRICKS = /([\u00ad\u061c\u180e\u200b\u200e\u200f\u2028-\u202e\u2060-\u2069\ufeff])/u;

/** Shows a text that somebody else has chosen: apart from the text around it, and with tricks made visible. */
function foreign(text) {
  const shown = element('bdi');
  text.split(TRICKS).forEach((part, i) => shown.append(i % 2 === 0 ? part
    : element('span', 'mark', 'U+' + part.codePointAt(0).toString(16).toUpperCase().padStart(4, '0'))));
  return shown;
}

/** Replaces the content only if it has changed, so that a selection and a screen reader are left in peace. */
function fill(target, text, make) {
  if (target.filledWith === text) return;
  target.filledWith = text;
  target.replaceChildren(...[make ? make() : text].flat());
}

const now = () => Date.now() + ahead;
const two = number => String(number).padStart(2, '0');

function clock(time, withSeconds = true) {
  const date = new Date(time);
  const text = two(date.getHours()) + ':' + two(date.getMinutes()) + (withSeconds ? ':' + two(date.getSeconds()) : '');
  return date.toDateString() === new Date(now()).toDateString() ? text
    : date.toLocaleDateString('en', { month: 'short', day: 'numeric' }) + ' ' + text.slice(0, 5);
}

function duration(millis) {
  const seconds = Math.max(0, Math.floor(millis / 1000));
  if (seconds < 100) return seconds + ' s';
  const minutes = Math.floor(seconds / 60);
  if (minutes < 100) return minutes + ' min';
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? hours + ' h' : Math.floor(hours / 24) + ' d';
}

const plural = (count, one, many) => count.toLocaleString('en') + ' ' + (count === 1 ? one : many);
const isRecipe = row => 'summary' in row;
const isTaken = lease => !isRecipe(lease) && ['held', 'overdue', 'revoked', 'minimum-hold'].includes(lease.shownState);
/** Whether the search is for the keys of a recipe, such as exports/~permits/. */
const wantsSingleKeys = () => /\/~[a-z]+\//i.test(wanted.find);

async function look() {
  clearTimeout(timer);
  if (document.hidden) return; // a hidden page asks nothing
  const mine = ++turn;
  const query = new URLSearchParams({ find: wanted.find, state: wanted.state, sort: wanted.sort, rows: wanted.rows, changes: wanted.changes });
  if (wanted.all) query.set('all', '');
  if (!wantsSingleKeys()) query.set('recipes', '');
  try {
    const answer = await fetch('leases?' + query, { signal: AbortSignal.timeout(10_000) });
    if (!answer.ok) throw new Error(await answer.text());
    const data = await answer.json();
    if (mine !== turn) return;
    last = data;
    ahead = Date.parse(data.now) - Date.now();
    unreachableSince = null;
    show();
  } catch (e) {
    if (mine !== turn) return;
    unreachableSince ??= Date.now();
    showProblem();
  }
  timer = setTimeout(look, last ? Math.max(500, last.periodMillis) : 1000);
}

function show() {
  fill($('provider'), last.provider + (last.prefix && ', keys that start with ' + last.prefix), () =>
    [foreign(last.provider), ...(last.prefix ? [', keys that start with ', foreign(last.prefix)] : [])]);
  showProblem();
  showHour();
  showChanges();
  showStates();
  showRows();
  showTimes();
}

function showProblem() {
  let problem = '';
  if (unreachableSince) {
    problem = 'No answer from “leasehold ui” since ' + clock(unreachableSince + ahead) + '. What you see is old.';
  } else if (last?.outage && last.lastLook) {
    problem = 'The store has not answered since ' + clock(Date.parse(last.outage.from)) + '. What you see is from '
      + clock(Date.parse(last.lastLook)) + '. (' + last.outage.why + ')';
  } else if (last?.outage) {
    problem = 'The store has not answered yet. (' + last.outage.why + ')';
  }
  $('problem').hidden = problem === '';
  fill($('problem'), problem, () => foreign(problem));
}

/** The times without looks within the last hour. */
function unseen(from, until) {
  const first = last.firstLook ? Date.parse(last.firstLook) : until;
  const gaps = last.outages.map(gap => [Date.parse(gap.from), Date.parse(gap.until)]);
  if (last.outage && last.firstLook) gaps.push([Date.parse(last.outage.from), until]);
  if (first > from) gaps.push([from, first]);
  return gaps.map(([begin, end]) => [Math.max(from, begin), Math.min(until, end)]).filter(([begin, end]) => end > begin);
}

function showHour() {
  const until = now();
  const first = last.firstLook && Date.parse(last.firstLook);
  const hourAgo = until - 60 * MINUTE;
  const from = Math.max(hourAgo, Math.min(first || hourAgo, until - 1)); // the strip grows until it covers an hour
  const span = until - from;
  const place = (shown, begin, end) => {
    shown.style.left = (begin - from) / span * 100 + '%';
    shown.style.width = (end - begin) / span * 100 + '%';
    return shown;
  };
  const losses = Object.entries(last.lossesPerMinute).map(([minute, count]) => [minute * MINUTE, count]);
  const most = Math.max(4, ...losses.map(([, count]) => count));
  $('strip').replaceChildren(
    ...unseen(from, until).map(([begin, end]) => place(element('div', 'unseen'), begin, end)),
    ...losses.map(([minute, count]) => {
      const begin = Math.max(from, minute);
      const bar = place(element('div', 'loss'), begin, begin + span / 60 * 0.85);
      bar.style.height = Math.max(20, count / most * 100) + '%';
      bar.title = clock(minute, false) + ': ' + count + ' lost';
      return bar;
    }));
  const total = losses.reduce((sum, [, count]) => sum + count, 0);
  $('strip').setAttribute('aria-label', total === 0 ? 'Nothing was lost.'
    : plural(total, 'lease was lost: ', 'leases were lost: ') + losses.map(([minute, count]) => count + ' at ' + clock(minute, false)).join(', ') + '.');
  const marks = [0, 1, 2, 3].map(quarter => clock(from + quarter * span / 4, span < 10 * MINUTE));
  fill($('scale'), marks.join(), () => [...marks, 'now'].map(mark => element('span', '', mark)));
  const notes = [];
  if (!first) notes.push('Nobody has watched yet.');
  else if (!total) notes.push(first > hourAgo ? 'Nothing was lost.' : 'Nothing was lost in the last hour.');
  if (first > hourAgo) notes.push('Watching since ' + clock(first) + '. What was before is not known.');
  const gaps = unseen(Math.max(from, first || until), until);
  if (gaps.length) notes.push('The store was away for ' + duration(gaps.reduce((sum, [begin, end]) => sum + end - begin, 0)) + '.');
  fill($('watched'), notes.join(' '));
}

function showChanges() {
  fill($('changes'), JSON.stringify(last.latest), () => last.latest.map(change => element('li', '',
    element('time', '', clock(Date.parse(change.at))),
    element('span', 'state ' + change.kind, change.kind),
    element('span', '', foreign(change.key)),
    element('span', '', foreign(change.holder), change.detail && element('span', 'aside', ' – ', foreign(change.detail))))));
  const hidden = last.changes - last.latest.length;
  $('more-changes').hidden = hidden === 0 && wanted.changes === 5;
  fill($('more-changes'), hidden ? 'Show ' + hidden.toLocaleString('en') + ' more' : 'Show fewer');
}

function showStates() {
  const states = Object.entries(last.states).filter(([state, count]) => count || state === wanted.state);
  const all = states.reduce((sum, [, count]) => sum + count, 0);
  fill($('states'), JSON.stringify([states, wanted.state]), () => [['', all], ...states].map(([state, count]) => {
    const button = element('button', '', (state || 'all rows') + ' ' + count.toLocaleString('en'));
    button.type = 'button';
    button.value = state;
    button.setAttribute('aria-pressed', String(state === wanted.state));
    return button;
  }));
}

const rows = new Map();

/** A plain key may have the text of a recipe, but no key has a line end. */
const idOf = lease => isRecipe(lease) ? lease.key + '\n' : lease.key;

/** Long keys mostly differ at their end. */
function withoutMiddle(key) {
  const characters = [...key];
  return characters.length <= 64 ? key : characters.slice(0, 16).join('') + '…' + characters.slice(-36).join('');
}

/** Keeps the row of a key, so that the focus stays on it. */
function rowOf(lease) {
  let row = rows.get(idOf(lease));
  if (!row) {
    row = element('tr');
    row.setAttribute('role', 'row');
    for (let i = 0; i < 6; i++) {
      const cell = element('td');
      cell.setAttribute('role', 'cell');
      row.append(cell);
    }
    const [, key, holder, since, left] = row.children;
    if (isRecipe(lease)) { // it has no times, and its summary needs the room
      holder.colSpan = 3;
      since.hidden = left.hidden = true;
    }
    const button = element('button', '', foreign(withoutMiddle(lease.key)));
    button.title = lease.key;
    button.type = 'button';
    button.addEventListener('click', () => isRecipe(row.lease) ? find(row.lease.key + '/') : openLease(row.lease));
    key.append(button);
    left.append(element('span', 'time'), element('div', 'gauge', element('div')));
  }
  row.lease = lease;
  const [state, , holder, , , waiting] = row.children;
  fill(state, lease.shownState, () => element('span', 'state ' + lease.shownState, lease.shownState));
  const who = isRecipe(lease) ? lease.summary : lease.shownState === 'unreadable' ? lease.why : lease.shownState === 'reserved' ? 'for ' + lease.reservedFor : isTaken(lease) ? lease.holder : '';
  fill(holder, who, () => who ? element('span', 'clamp', foreign(who)) : '');
  const waiters = lease.waiters ?? [];
  if (isRecipe(lease)) fill(waiting, lease.waiting ? String(lease.waiting) : '');
  else fill(waiting, waiters.join('\n'), () => waiters.length
    ? [String(waiters.length), element('span', 'aside clamp', 'first ', foreign(waiters[0]))] : '');
  return row;
}

/** Searches as if the text had been typed. */
function find(text) {
  $('find').value = text;
  wanted.find = text;
  look();
}

function showRows() {
  const body = $('rows');
  const focused = document.activeElement;
  const shown = new Map(last.leases.map(lease => [idOf(lease), rowOf(lease)]));
  let i = 0;
  for (const row of shown.values()) {
    if (body.children[i] !== row) body.insertBefore(row, body.children[i] ?? null);
    i++;
  }
  while (body.children.length > shown.size) body.lastElementChild.remove();
  rows.clear();
  shown.forEach((row, key) => rows.set(key, row));
  if (focused !== document.activeElement && body.contains(focused)) focused.focus({ preventScroll: true });

  $('back').hidden = !wantsSingleKeys();
  $('none').hidden = last.found > 0;
  fill($('none'), !last.lastLook ? 'Waiting for the store.' : !last.hasAllKeys ? 'Still reading the keys.'
    : last.keys === 0 ? 'The store has no keys.' : 'No key fits.');
  const hidden = last.found - last.leases.length;
  $('more').hidden = hidden <= 0;
  fill($('more'), 'Show more of ' + plural(last.found, 'row', 'rows'));
}

/** The texts that change by themselves, between two answers. */
function showTimes() {
  if (!last) return;
  const allRows = Object.values(last.states).reduce((sum, count) => sum + count, 0);
  const inRows = !wanted.find && allRows !== last.keys ? ' in ' + plural(allRows, 'row', 'rows') : ''; // a recipe has one row
  fill($('updated'), last.lastLook ? plural(last.keys, 'key', 'keys') + inRows + (last.hasAllKeys ? '' : ' so far')
    + ', updated at ' + clock(Date.parse(last.lastLook)) : '');
  for (const row of rows.values()) {
    const lease = row.lease;
    const [, , , since, left] = row.children;
    const taken = isTaken(lease);
    const begin = Date.parse(taken ? lease.acquiredAt : '');
    fill(since, taken ? clock(begin) + duration(now() - begin) : '', () =>
      taken ? [clock(begin), element('span', 'aside', ' · ' + duration(now() - begin))] : '');
    const runs = taken || (lease.shownState === 'reserved' && !isRecipe(lease));
    const rest = runs ? Date.parse(lease.expiresAt) - now() : 0;
    fill(left.firstChild, !runs ? '' : duration(rest));
    left.lastChild.hidden = !runs;
    left.lastChild.firstChild.style.width = Math.min(100, Math.max(0, rest / lease.ttlMillis * 100)) + '%';
  }
  if (opened) showLease();
}

function openLease(lease) {
  opened = lease;
  $('change').reset();
  $('who').value = remembered.who;
  $('token').value = remembered.token;
  $('refused').hidden = true;
  $('done').hidden = true;
  showLease();
  $('lease').showModal();
}

/** Shows the lease that was opened. If somebody else has the key meanwhile, the dialog says so. */
function showLease() {
  const current = rows.get(opened.key)?.lease;
  const isSame = current && current.leaseId === opened.leaseId;
  if (isSame) opened = current;
  const lease = opened;
  fill($('lease-key'), lease.key, () => foreign(lease.key));
  const time = text => clock(Date.parse(text)) + ' (' + duration(now() - Date.parse(text)) + ' ago)';
  const taken = isTaken(lease);
  const facts = [['State', current && !isSame ? 'this lease is over; the key is ' + current.shownState : lease.shownState]];
  if (lease.minimumHold) facts.push(['Job', 'has finished' + (taken ? '; its minimum hold keeps the key taken' : '')]);
  if (lease.why) facts.push(['Why', lease.why]);
  if (lease.holder) facts.push([taken ? 'Holder' : 'Last holder', lease.holder]);
  if (taken) facts.push(['Since', time(lease.acquiredAt)], ['Time left', duration(Date.parse(lease.expiresAt) - now())]);
  if (lease.revokedBy) facts.push(['Revoked', 'by ' + lease.revokedBy + ', ' + time(lease.revokedAt) + ': ' + lease.revokedWhy]);
  if (lease.previousRevokedBy) facts.push(['Lease before', 'revoked by ' + lease.previousRevokedBy + ', ' + time(lease.previousRevokedAt) + ': ' + lease.previousRevokedWhy]);
  if (lease.reservedFor) facts.push(['Reserved for', lease.reservedFor]);
  if (lease.waiters) facts.push(['Waiting', lease.waiters.join('\n')]);
  if (lease.ttlMillis && !lease.minimumHold) facts.push(['Ttl', lease.ttlMillis / 1000 + ' s']);
  if (lease.token) facts.push(['Fencing token', tokenOfWork(lease)]);
  for (const [name, value] of Object.entries(lease.attributes ?? {})) if (name !== 'leasehold.minimumHold') facts.push([name, value]);
  fill($('facts'), JSON.stringify(facts), () => facts.flatMap(([name, value]) =>
    [element('dt', '', foreign(name)), element('dd', '', foreign(value))]));
  $('change').hidden = !last.mayChange || !taken;
  $('read-only').hidden = last.mayChange || !taken;
  fill($('waiters'), JSON.stringify(lease.waiters ?? []), () => (lease.waiters ?? []).map(name => {
    const option = element('option');
    option.value = name;
    return option;
  }));
  showEffect();
}

/** A minimum hold is a grant of its own, which follows the job's. */
function tokenOfWork(lease) {
  const [term, generation] = lease.token.split('-').map(BigInt);
  return term + '-' + (lease.minimumHold && generation > 1n ? generation - 1n : generation);
}

function showEffect() {
  const handsOver = $('change').elements.act.value === 'hand-over';
  const successor = $('successor').value.trim();
  const ttl = opened.minimumHold ? duration(opened.ttlMillis) : opened.ttlMillis / 1000 + ' s';
  $('successor-field').hidden = !handsOver;
  $('successor').required = handsOver;
  fill($('go'), handsOver ? 'Hand the lease over' : opened.minimumHold ? 'End the minimum hold' : 'Revoke the lease');
  const next = !handsOver ? 'Then the next one in the queue gets it.'
    : 'Then the key is kept for ' + (successor || 'the successor') + ' for another ' + ttl + '.'
      + (successor && !opened.waiters?.includes(successor) ? ' This holder is not waiting now.' : '');
  const effect = opened.minimumHold ? 'The job has finished, so the key is free at once.' + (handsOver ? ' ' + next : '')
    : 'The holder learns it with its next heartbeat, and has to stop. The key stays taken until the ttl of ' + ttl + ' has passed. ' + next;
  fill($('effect'), effect, () => foreign(effect));
}

async function change(event) {
  event.preventDefault();
  const handsOver = $('change').elements.act.value === 'hand-over';
  $('go').disabled = true;
  $('refused').hidden = true;
  try {
    const answer = await fetch('revoke', {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', Authorization: 'Bearer ' + $('token').value },
      body: JSON.stringify({
        key: opened.key,
        leaseId: opened.leaseId,
        who: $('who').value.trim(),
        why: $('why').value.trim(),
        successor: handsOver ? $('successor').value.trim() : ''
      })
    });
    const text = await answer.text();
    if (!answer.ok) throw new Error(text);
    remembered.who = $('who').value;
    remembered.token = $('token').value;
    $('lease').close();
    $('done').hidden = false;
    fill($('done'), text, () => foreign(text));
    look();
  } catch (e) {
    $('refused').hidden = false;
    fill($('refused'), e.message, () => foreign(e.message));
  } finally {
    $('go').disabled = false;
  }
}

$('find').addEventListener('input', () => { wanted.find = $('find').value.trim(); look(); });
$('back').addEventListener('click', () => { find(''); $('find').focus(); });
$('sort').addEventListener('change', () => { wanted.sort = $('sort').value; look(); });
$('all').addEventListener('change', () => { wanted.all = $('all').checked; look(); });
$('more').addEventListener('click', () => { wanted.rows = Math.min(2000, wanted.rows * 3); look(); });
$('more-changes').addEventListener('click', () => {
  wanted.changes = last.changes > last.latest.length ? Math.min(2000, wanted.changes * 10) : 5;
  look();
});
$('states').addEventListener('click', event => {
  const button = event.target.closest('button');
  if (button) { wanted.state = button.value; look(); }
});
$('close').addEventListener('click', () => $('lease').close());
$('lease').addEventListener('close', () => { opened = null; });
$('change').addEventListener('input', showEffect);
$('change').addEventListener('submit', change);
document.addEventListener('visibilitychange', look);
setInterval(showTimes, 1000);
look();
