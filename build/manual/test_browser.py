"""Reads the built site in Chromium, as a visitor does."""

import json
import os
import shutil
import unittest
from collections.abc import Callable
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from urllib.parse import parse_qs, urlsplit

from selenium.webdriver.chrome.options import Options
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.chrome.webdriver import WebDriver
from selenium.webdriver.common.by import By
from selenium.webdriver.remote.webelement import WebElement
from selenium.webdriver.support.wait import WebDriverWait

TARGET = Path(__file__).parents[2] / "target"
SCREENSHOTS = TARGET / "site-screenshots"
TIMEOUT_SECONDS = 60
FIRST_RESULTS = 3
CHROMIUM_FLAGS = [
    "--headless",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--force-prefers-reduced-motion",  # nothing moves away under a click
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",  # a request to another host is logged, but not sent
]


class QuietHandler(SimpleHTTPRequestHandler):
    def log_message(self, format: str, *args: object) -> None:
        """The browser reports failed requests."""


class DesktopTest(unittest.TestCase):
    device, width, height = "desktop", 1440, 900
    browser: WebDriver
    origin: str

    @classmethod
    def setUpClass(cls) -> None:
        SCREENSHOTS.mkdir(exist_ok=True)
        handler = partial(QuietHandler, directory=str(TARGET / "site"))
        server = cls.enterClassContext(ThreadingHTTPServer(("127.0.0.1", 0), handler))
        Thread(target=server.serve_forever).start()
        cls.addClassCleanup(server.shutdown)
        cls.origin = f"http://127.0.0.1:{server.server_port}/"

        options = Options()
        options.binary_location = shutil.which("chromium") or "chromium"
        options.arguments.extend(CHROMIUM_FLAGS)
        if os.geteuid() == 0:
            options.add_argument("--no-sandbox")  # Chromium has no sandbox for root
        options.set_capability("goog:loggingPrefs", {"browser": "SEVERE", "performance": "ALL"})
        # Without the driver's path, Selenium would download one.
        cls.browser = WebDriver(options, Service(shutil.which("chromedriver") or "chromedriver"))
        cls.addClassCleanup(cls.browser.quit)
        screen = {"width": cls.width, "height": cls.height, "deviceScaleFactor": 1, "mobile": cls.device == "phone"}
        cls.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", screen)

    def tearDown(self) -> None:
        """No test may have caused a request to another host, or an error such as a blocked or missing file."""
        events = [json.loads(line)["message"] for line in self.log("performance")]
        requests = [event["params"]["request"] for event in events if event["method"] == "Network.requestWillBeSent"]
        hosts = {urlsplit(request["url"]).netloc for request in requests if request["url"].startswith("http")}
        errors = self.log("browser")
        self.assertEqual({urlsplit(self.origin).netloc}, hosts)
        self.assertEqual([], errors)

    def test_split_brain_leads_to_the_concepts(self) -> None:
        self.assert_search_leads_to("split brain", "docs/start/concepts.html")

    def test_kotlin_leads_to_coroutines(self) -> None:
        self.assert_search_leads_to("Kotlin", "docs/how-to/webflux-and-coroutines.html")

    def test_the_manual_comes_before_classes(self) -> None:
        self.assert_search_leads_to("redis", "provider-redis/index.html")
        self.assert_search_leads_to("leader election", "docs/how-to/elect-a-leader.html")

    def test_the_locks_that_a_store_is_known_for_lead_to_a_comparison(self) -> None:
        self.assert_search_leads_to("Redlock", "docs/operate/choose-a-store.html")
        self.assert_search_leads_to("advisory lock", "docs/operate/choose-a-store.html")

    def test_an_exception_leads_to_troubleshooting(self) -> None:
        self.assert_search_leads_to("StaleTokenException", "docs/operate/troubleshooting.html")

    def test_an_exception_leads_to_its_javadoc(self) -> None:
        self.assert_search_leads_to("StaleTokenException", "javadoc/io/leasehold/StaleTokenException.html")

    def test_a_class_name_on_a_page_leads_to_its_javadoc_and_back(self) -> None:
        self.browser.get(self.origin)
        self.follow(self.browser.find_element(By.LINK_TEXT, "@Leased"), "javadoc/io/leasehold/spring/Leased.html")
        self.screenshot("javadoc")
        self.follow(self.browser.find_element(By.LINK_TEXT, "The Leasehold manual"), "index.html")

    def test_pages_fit_the_screen(self) -> None:
        for page in ("index", "docs/index", "docs/design", "docs/operate/raft", "provider-redis/index"):
            self.browser.get(f"{self.origin}{page}.html")
            self.screenshot(page)
            self.assertLessEqual(self.browser.execute_script("return document.body.scrollWidth"), self.width, page)

    def assert_search_leads_to(self, query: str, page: str) -> None:
        self.browser.get(self.origin)
        self.open_search()
        self.wait_until(lambda: self.find(".md-search-result__meta").text == "Type to start searching")
        self.find(".md-search__input").send_keys(query)
        self.wait_until(lambda: self.shows_results_of(query))
        self.screenshot(f"search-{query}")
        links = self.browser.find_elements(By.CSS_SELECTOR, ".md-search-result__item > a:first-child")
        results = {path_of(str(link.get_attribute("href"))): link for link in links[:FIRST_RESULTS]}
        self.assertIn(page, list(results))
        self.follow(results[page], page)
        self.assertIn(query.lower(), self.find("main").text.lower())

    def open_search(self) -> None:
        self.find(".md-search__input").click()

    def shows_results_of(self, query: str) -> bool:
        """Each key starts a search. The links of a result name the words that it is for."""
        links = self.browser.execute_script(
            "return [...document.querySelectorAll('.md-search-result__link')].map(link => link.href)"
        )
        words = {
            word for link in links for words in parse_qs(urlsplit(link).query).get("h", []) for word in words.split()
        }
        return words == set(query.lower().split())

    def follow(self, link: WebElement, page: str) -> None:
        link.click()
        self.wait_until(lambda: path_of(self.browser.current_url) == page)

    def find(self, selector: str) -> WebElement:
        return self.browser.find_element(By.CSS_SELECTOR, selector)

    def wait_until(self, condition: Callable[[], bool]) -> None:
        WebDriverWait(self.browser, TIMEOUT_SECONDS).until(lambda _: condition())

    def log(self, kind: str) -> list[str]:
        return [entry["message"] for entry in self.browser.execute("getLog", {"type": kind})["value"]]

    def screenshot(self, name: str) -> None:
        file = f"{self.device}-{name}.png".replace("/", "-").replace(" ", "-")
        (SCREENSHOTS / file).write_bytes(self.browser.get_screenshot_as_png())


class PhoneTest(DesktopTest):
    device, width, height = "phone", 390, 844

    def open_search(self) -> None:
        self.find(".md-header__button[for=__search]").click()


def path_of(url: str) -> str:
    return urlsplit(url).path.removeprefix("/")
