const $ = id => document.getElementById(id);
const MINUTE = 60_000;

/** What this browser wants to see. */
const wanted = { find: '', state: '', sort: '', rows: 100, changes: 5, all: false };
/** The part of it that the address keeps for a reload. */
const IN_ADDRESS = ['find', 'state', 'sort'];

const MEANINGS = {
  held: 'The holder sends heartbeats.',
  overdue: 'The holder is silent, or its process has ended.',
  revoked: 'An operator has taken the lease away. Its holder may still work, so the key is not free yet.',
  reserved: 'Nobody holds the key. For a while, only the successor that was named can get it.',
  'minimum-hold': 'The job has finished, and keeps the key taken so that it does not run again too soon.',
  finished: 'The job has finished, and its minimum hold is over.',
  free: 'Nobody holds the key.',
  unused: 'Nobody has held the key.',
  unreadable: 'The record is damaged or too new, so nobody gets the key.'
};

/** For an open dialog whose key is no longer in the store. */
const NO_RECORD = 'no record';

/** The last answer of the server, and how far its clock is ahead of this one. */
let last = null;
let ahead = 0;
/** What somebody has typed, until the page is closed. */
const remembered = { who: '', token: '' };

let opened = null; // the lease that the dialog shows
let changedHandsAt = null;
let turn = 0;
let doneTimer = 0;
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
/** Times stand still when the data are old. */
function shownNow() {
  const lastLook = Date.parse(last.lastLook);
  return problem() ? lastLook : Math.min(now(), lastLook + 2 * last.periodMillis + 1000);
}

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
  if (opened) query.set('open', opened.key);
  if (!wantsSingleKeys()) query.set('recipes', '');
  try {
    const answer = await fetch('leases?' + query, { signal: AbortSignal.timeout(10_000) });
    if (!answer.ok) throw new Error(await answer.text());
    const data = await answer.json();
    if (mine !== turn) return;
    last = data;
    ahead = Date.parse(data.now) - Date.now();
    unreachableSince = null;
    if (opened?.key === query.get('open')) follow(data.opened ?? { key: opened.key, shownState: NO_RECORD });
    show();
  } catch (e) {
    if (mine !== turn) return;
    unreachableSince ??= Date.now();
    showProblem();
    showTimes();
  }
  timer = setTimeout(look, last ? Math.max(500, last.periodMillis) : 1000);
}

function want(change) {
  Object.assign(wanted, change);
  const kept = new URLSearchParams(IN_ADDRESS.filter(name => wanted[name]).map(name => [name, wanted[name]]));
  history.replaceState(null, '', '#' + kept);
  look();
}

function followAddress() {
  const inAddress = new URLSearchParams(location.hash.slice(1));
  IN_ADDRESS.forEach(name => { wanted[name] = inAddress.get(name) ?? ''; });
  $('find').value = wanted.find;
  $('sort').value = wanted.sort;
  look();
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

/** Why the data are old; empty if they are not. */
function problem() {
  if (unreachableSince) return 'No answer from “leasehold ui” since ' + clock(unreachableSince + ahead) + '. What you see is old, and the search and the filters do not work.';
  if (!last?.outage) return '';
  return (last.lastLook ? 'The store has not answered since ' + clock(Date.parse(last.outage.from)) + '. What you see is from ' + clock(Date.parse(last.lastLook))
    : 'The store has not answered yet') + '. (' + last.outage.why + ')';
}

function showProblem() {
  for (const banner of [$('problem'), $('lease-problem')]) {
    banner.hidden = problem() === '';
    fill(banner, problem(), () => foreign(problem()));
  }
}

/** How long new locks still wait, for each ttl; empty if they do not. */
function graceLeft() {
  const ends = (last.gracePeriod?.ends ?? []).filter(end => Date.parse(end.at) > now());
  const waits = ends.map(end => duration(Date.parse(end.at) - now() + 999) + ' more with a ttl of ' + duration(end.ttlMillis));
  return waits.length ? 'New locks wait ' + waits.join(', or ') + '.' : '';
}

function showGracePeriod() {
  $('grace').hidden = !graceLeft();
  fill($('grace-cause'), last.gracePeriod?.cause ?? '');
  fill($('grace-left'), graceLeft());
}

/** What a state means, and what the next caller can expect of it. */
function meaning(lease) {
  if (lease.shownState === NO_RECORD) {
    return graceLeft() ? 'The server may have lost it, and its holder can still write it back. ' + graceLeft()
      : 'The record was deleted. That is normal after the release of a short-lived key.';
  }
  const isOpen = !isRecipe(lease) && (lease.canBeTaken || lease.shownState === 'free');
  if (!isOpen) return MEANINGS[lease.shownState];
  if (graceLeft()) {
    return (lease.shownState === 'free' ? 'The server knows of no holder.' : MEANINGS[lease.shownState])
      + ' A grace period can hold up the next caller. ' + graceLeft();
  }
  return MEANINGS[lease.shownState] + ' The next caller gets the key' + (lease.mayBeWatchedFirst ? ', on some stores after watching it for one ttl.' : '.');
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
      const bar = place(element('div', 'loss'), Math.max(from, minute), Math.min(until, minute + 0.95 * MINUTE)); // all of its minute
      bar.style.height = Math.max(20, count / most * 100) + '%';
      bar.title = clock(minute, false) + ': ' + count + ' lost';
      return bar;
    }));
  const total = losses.reduce((sum, [, count]) => sum + count, 0);
  $('strip').setAttribute('aria-label', total === 0 ? 'No loss was seen.'
    : plural(total, 'lease was lost: ', 'leases were lost: ') + losses.map(([minute, count]) => count + ' at ' + clock(minute, false)).join(', ') + '.');
  const marks = [0, 1, 2, 3].map(quarter => clock(from + quarter * span / 4, span < 10 * MINUTE));
  fill($('scale'), marks.join(), () => [...marks, 'now'].map(mark => element('span', '', mark)));
  const notes = [];
  if (!first) notes.push('Nobody has watched yet.');
  else if (!total && !last.unclearEnds) notes.push('No loss was seen.');
  if (last.unclearEnds) notes.push(plural(last.unclearEnds, 'lease', 'leases') + ' marked “ended” may have been lost: the records do not tell.');
  if (first > hourAgo) notes.push('Watching since ' + clock(first) + '. What was before is not known.');
  const gaps = unseen(Math.max(from, first || until), until);
  if (gaps.length) notes.push('The store was away for ' + duration(gaps.reduce((sum, [begin, end]) => sum + end - begin, 0)) + '.');
  fill($('watched'), notes.join(' '));
}

function showChanges() {
  fill($('changes'), JSON.stringify(last.latest), () => last.latest.map(change => element('li', '',
    element('time', '', clock(Date.parse(change.at))),
    element('span', 'state ' + change.kind, change.kind),
    Object.assign(element('span', '', foreign(withoutMiddle(change.key))), { title: change.key }),
    element('span', 'clamp three', foreign(change.holder), change.detail && element('span', 'aside', ' – ', foreign(change.detail))))));
  const hidden = last.changes - last.latest.length;
  $('more-changes').hidden = hidden === 0 && wanted.changes === 5;
  fill($('more-changes'), hidden ? 'Show ' + hidden.toLocaleString('en') + ' more' : 'Show fewer');
}

function showStates() {
  const states = Object.entries(last.states).filter(([state, count]) => count || state === wanted.state);
  const all = states.reduce((sum, [, count]) => sum + count, 0);
  const focused = $('states').querySelector(':focus')?.value;
  fill($('states'), JSON.stringify([states, wanted.state]), () => [['', all], ...states].map(([state, count]) => {
    const button = element('button', '', (state || 'all rows') + ' ' + count.toLocaleString('en'));
    button.type = 'button';
    button.value = state;
    button.setAttribute('aria-pressed', String(state === wanted.state));
    return button;
  }));
  [...$('states').children].find(button => button.value === focused)?.focus({ preventScroll: true });
}

const rows = new Map();

/** A plain key may have the text of a recipe, but no key has a line end. */
const idOf = lease => isRecipe(lease) ? lease.key + '\n' : lease.key;

/** Long keys mostly differ at their end. */
function withoutMiddle(key) {
  const characters = [...key];
  return characters.length <= 100 ? key : characters.slice(0, 16).join('') + '…' + characters.slice(-36).join('');
}

/** Keeps the row of a key, so that the focus stays on it. */
function rowOf(lease, label) {
  let row = rows.get(idOf(lease));
  if (!row) {
    row = element('tr');
    row.setAttribute('role', 'row');
    for (let i = 0; i < 6; i++) {
      const cell = element('td');
      cell.setAttribute('role', 'cell');
      row.append(cell);
    }
    const [, key, , , left] = row.children;
    const button = element('button');
    button.title = lease.key;
    button.type = 'button';
    button.addEventListener('click', () => isRecipe(row.lease) ? find(row.lease.key + '/') : openLease(row.lease));
    key.append(button);
    left.append(element('span', 'time'), element('div', 'gauge', element('div')));
  }
  row.lease = lease;
  const [state, key, holder, , , waiting] = row.children;
  fill(key.firstChild, label, () => foreign(label));
  fill(state, lease.shownState, () => element('span', 'state ' + lease.shownState, lease.shownState));
  const who = isRecipe(lease) ? lease.summary : lease.shownState === 'unreadable' ? lease.why : lease.shownState === 'reserved' ? 'for ' + lease.reservedFor : isTaken(lease) ? lease.holder : '';
  fill(holder, who, () => who ? element('span', 'clamp', foreign(who)) : '');
  const waiters = lease.shownWaiters ?? [];
  if (isRecipe(lease)) fill(waiting, lease.waiting ? String(lease.waiting) : '');
  else fill(waiting, waiters.join('\n'), () => waiters.length
    ? [String(waiters.length), element('span', 'aside clamp', 'first ', foreign(waiters[0]))] : '');
  return row;
}

/** Searches as if the text had been typed. */
function find(text) {
  $('find').value = text;
  want({ find: text });
}

const rowsInAllStates = () => Object.values(last.states).reduce((sum, count) => sum + count, 0);

function showRows() {
  const body = $('rows');
  const focused = document.activeElement;
  const short = last.leases.map(lease => withoutMiddle(lease.key));
  const labelOf = (lease, i) => short[i] !== lease.key && short.indexOf(short[i]) === short.lastIndexOf(short[i]) ? short[i] : lease.key;
  const shown = new Map(last.leases.map((lease, i) => [idOf(lease), rowOf(lease, labelOf(lease, i))]));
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
    : last.keys === 0 && graceLeft() ? 'The store shows no keys. Holders can still write theirs back.'
    : last.keys === 0 ? 'The store has no keys. One appears as soon as somebody locks it, as with “leasehold exec KEY -- COMMAND”.'
    : rowsInAllStates() ? 'No key fits in the state “' + wanted.state + '”. Other states have ' + plural(rowsInAllStates(), 'row', 'rows') + '.' : 'No key fits.');
  const hidden = last.found - last.leases.length;
  $('more').hidden = hidden <= 0;
  fill($('more'), 'Show more of ' + plural(last.found, 'row', 'rows'));
}

/** The texts that change by themselves, between two answers. */
function showTimes() {
  if (!last) return;
  showGracePeriod();
  const allRows = rowsInAllStates();
  const inRows = !wanted.find && allRows !== last.keys ? ' in ' + plural(allRows, 'row', 'rows') : ''; // a recipe has one row
  fill($('updated'), last.lastLook ? plural(last.keys, 'key', 'keys') + inRows + (last.hasAllKeys ? '' : ' so far')
    + ', updated at ' + clock(Date.parse(last.lastLook)) : '');
  for (const row of rows.values()) {
    const lease = row.lease;
    const [state, , , since, left] = row.children;
    state.title = meaning(lease);
    const begin = Date.parse(lease.heldSince);
    const limit = lease.attributes?.['leasehold.atMostFor'];
    const age = ' · ' + duration(shownNow() - begin) + (limit && !lease.minimumHold ? ' of at most ' + duration(parseInt(limit) * 1000) : '');
    fill(since, lease.heldSince ? clock(begin) + age : '', () => lease.heldSince ? [clock(begin), element('span', 'aside', age)] : '');
    const runs = !isRecipe(lease) && !lease.canBeTaken && (isTaken(lease) || lease.shownState === 'reserved');
    const rest = runs ? Date.parse(lease.expiresAt) - shownNow() : 0;
    fill(left.firstChild, runs ? duration(rest) : lease.canBeTaken && isTaken(lease) && !graceLeft() ? 'can be taken' : '');
    left.firstChild.classList.toggle('runs', runs);
    left.lastChild.hidden = !runs;
    left.lastChild.firstChild.style.width = Math.min(100, Math.max(0, rest / lease.ttlMillis * 100)) + '%';
  }
  if (opened) showLease();
}

function openLease(lease) {
  opened = lease;
  changedHandsAt = null;
  $('change').reset();
  $('who').value = remembered.who;
  $('token').value = remembered.token;
  $('refused').hidden = true;
  $('done').hidden = true;
  showLease();
  $('lease').showModal();
}

/** The dialog follows its key. A reason that was typed for one lease must not end the next. */
function follow(current) {
  if (current.leaseId && current.leaseId !== opened.leaseId) {
    changedHandsAt = now();
    $('why').value = '';
  }
  opened = current;
}

const forShell = text => "'" + text.replaceAll("'", "'\\''") + "'";

function showLease() {
  const lease = opened;
  fill($('lease-key'), lease.key, () => foreign(lease.key));
  const time = text => clock(Date.parse(text)) + ' (' + duration(now() - Date.parse(text)) + ' ago)';
  const taken = isTaken(lease);
  const facts = [['State', lease.shownState + '. ' + meaning(lease)]];
  if (changedHandsAt) facts.push(['Changed', 'This is another lease than the one you opened. It was first seen at ' + clock(changedHandsAt) + '.']);
  if (lease.why) facts.push(['Why', lease.why]);
  if (lease.holder) facts.push([taken ? 'Holder' : 'Last holder', lease.holder]);
  if (taken) facts.push(['Since', time(lease.acquiredAt)]);
  if (taken && !lease.canBeTaken) facts.push(['Time left', duration(Date.parse(lease.expiresAt) - shownNow())]);
  if (lease.revokedBy) facts.push(['Revoked', 'by ' + lease.revokedBy + ', ' + time(lease.revokedAt) + ': ' + lease.revokedWhy]);
  if (lease.previousRevokedBy) facts.push(['Lease before', 'revoked by ' + lease.previousRevokedBy + ', ' + time(lease.previousRevokedAt) + ': ' + lease.previousRevokedWhy]);
  if (lease.reservedFor) facts.push(['Reserved for', lease.reservedFor]);
  if (lease.waiters) facts.push(['Waiting', lease.shownWaiters.join('\n')]);
  if (lease.ttlMillis && !lease.minimumHold) facts.push(['Ttl', lease.ttlMillis / 1000 + ' s']);
  if (lease.token) facts.push(['Fencing token', tokenOfWork(lease)]);
  for (const [name, value] of Object.entries(lease.attributes ?? {})) if (name !== 'leasehold.minimumHold') facts.push([name, value]);
  fill($('facts'), JSON.stringify(facts), () => facts.flatMap(([name, value]) =>
    [element('dt', '', foreign(name)), element('dd', '', foreign(value))]));
  $('change').hidden = !last.mayChange || !taken;
  $('read-only').hidden = last.mayChange || !taken;
  fill($('command'), 'leasehold revoke --provider ' + forShell(last.isWholeUri ? last.provider : 'THE URI OF THIS PAGE, WITH ITS SETTINGS') + " --why 'REASON' -- " + forShell(lease.key));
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
    : 'The holder learns it with its next heartbeat, and has to stop. The key stays taken until it does, at most for the ttl of ' + ttl + '. ' + next;
  fill($('effect'), effect, () => foreign(effect));
}

async function change(event) {
  event.preventDefault();
  const handsOver = $('change').elements.act.value === 'hand-over';
  $('go').disabled = true;
  $('refused').hidden = true;
  try {
    if (!$('why').value.trim() || !$('who').value.trim()) throw new Error('Nothing was changed. Give a reason and your name.');
    if (!/^[!-~]+$/.test($('token').value.trim())) throw new Error('Nothing was changed, because the token is wrong. The right one has only ASCII characters, and no spaces.');
    const answer = await fetch('revoke', {
      method: 'POST',
      signal: AbortSignal.timeout(MINUTE),
      headers: { 'Content-Type': 'application/json', Authorization: 'Bearer ' + $('token').value.trim() },
      body: JSON.stringify({
        key: opened.key,
        leaseId: opened.leaseId,
        who: $('who').value.trim(),
        why: $('why').value.trim(),
        successor: handsOver ? $('successor').value.trim() : ''
      })
    }).catch(() => {
      throw new Error('No answer came, so the lease may or may not have been revoked. Its state tells, as soon as the page has new data.');
    });
    const text = await answer.text();
    if (!answer.ok) throw new Error(text);
    remembered.who = $('who').value;
    remembered.token = $('token').value;
    $('lease').close();
    $('done').hidden = false;
    fill($('done'), text, () => foreign(text));
    clearTimeout(doneTimer);
    doneTimer = setTimeout(() => { $('done').hidden = true; }, MINUTE / 2);
    look();
  } catch (e) {
    $('refused').hidden = false;
    fill($('refused'), e.message, () => foreign(e.message));
  } finally {
    $('go').disabled = false;
  }
}

$('find').addEventListener('input', () => want({ find: $('find').value.trim() }));
$('back').addEventListener('click', () => { find(''); $('find').focus(); });
$('sort').addEventListener('change', () => want({ sort: $('sort').value }));
$('all').addEventListener('change', () => { wanted.all = $('all').checked; look(); });
$('more').addEventListener('click', () => { wanted.rows = Math.min(2000, wanted.rows * 3); look(); });
$('more-changes').addEventListener('click', () => {
  wanted.changes = last.changes > last.latest.length ? Math.min(2000, wanted.changes * 10) : 5;
  look();
});
$('states').addEventListener('click', event => {
  const button = event.target.closest('button');
  if (button) want({ state: button.value });
});
$('close').addEventListener('click', () => $('lease').close());
$('lease').addEventListener('close', () => { opened = null; });
$('change').addEventListener('input', showEffect);
$('change').addEventListener('submit', change);
document.addEventListener('visibilitychange', look);
setInterval(showTimes, 1000);
$('meanings').append(...Object.entries(MEANINGS).flatMap(([state, meaning]) => [element('dt', 'state ' + state, state), element('dd', '', meaning)]));
addEventListener('hashchange', followAddress);
followAddress();
