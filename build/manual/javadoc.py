"""Finds types and members in the generated Javadoc, through the indexes of its own search."""

import json
import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

SITE_DIRECTORY = "javadoc"
SEARCH_WEIGHT = 0.05  # a search for "redis" must find the manual's page before the classes
NAME = re.compile(r"@?(?:new )?(?:io\.leasehold[a-z0-9.]*\.)?([A-Z]\w*(?:\.[A-Z][a-z]\w*)*)(?:\.(\w+))?(?:[(<].*)?")
DESCRIPTION = re.compile(r'class="type-signature">.*?<div class="block">(.*?)(?:<p>|</div>)', re.DOTALL)


class Javadoc:
    """All URLs are relative to the root of the site."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self._types = [(entry["p"], entry["l"]) for entry in self._index("type") if entry.get("p")]
        uses = Counter(name for _, name in self._types)
        self._pages = {name: _page(package, name) for package, name in self._types if uses[name] == 1}
        self._anchors: dict[tuple[str, str], str] = {}
        for member in self._index("member"):
            self._anchors.setdefault((member["c"], member["l"].split("(")[0]), member.get("u", member["l"]))

    def url_of(self, code: str) -> str | None:
        """Takes code such as `@Leased` or `LeaseClient.open(uri)`. An unknown or ambiguous name has no URL."""
        name = NAME.fullmatch(code)
        if not name or name[1] not in self._pages:
            return None
        anchor = self._anchors.get((name[1], name[2]))
        return f"{SITE_DIRECTORY}/{self._pages[name[1]]}" + (f"#{anchor}" if anchor else "")

    def search_entries(self) -> Iterator[dict[str, str | float]]:
        for package, name in self._types:
            page = _page(package, name)
            description = DESCRIPTION.search((self.directory / page).read_text(encoding="utf-8"))
            summary = re.sub("<[^>]*>", "", description[1]) if description else ""
            yield {
                "location": f"{SITE_DIRECTORY}/{page}",
                "title": f"{name} (Javadoc)",
                "text": f"<p>{summary}</p>",
                "boost": SEARCH_WEIGHT,
            }

    def _index(self, kind: str) -> list[dict[str, str]]:
        script = (self.directory / f"{kind}-search-index.js").read_text(encoding="utf-8")
        return list(json.loads(script[script.index("[") : script.rindex("]") + 1]))


def _page(package: str, name: str) -> str:
    return f"{package.replace('.', '/')}/{name}.html"
