"""The outbox against a real mail server and web server on loopback, and the service's setup."""

from __future__ import annotations

import logging
import os
import subprocess
import sys
from dataclasses import replace

import pytest

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.model import notifications as model_notifications
from kvmha.model.notifications import Mail, Notifications
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems.checks import status
from kvmha.observing.problems.gates import GATES
from kvmha.operations.cluster.notify.on_node import deliveries
from kvmha.stack.history.store import Store
from kvmha.stack.notifications import desired, outbox
from kvmha.stack.notifications import notifications as notifications_notifications
from kvmha.stack.notifications.state_file import for_status
from kvmha.stack.pillar.loader import load
from kvmha.unattended.watcher import watcher
from kvmha.unattended.watcher.delivery import Courier
from tests.conftest import ROOT
from tests.contract.stack.monitoring.test_desired import Node
from tests.support import receivers
from tests.support.observed import observed

LOOPBACK = "127.0.0.1"


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    folder = tmp_path_factory.mktemp("servers")
    key = f"-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {folder}/key.pem"
    name = f"-subj /CN=mail -addext subjectAltName=IP:{LOOPBACK}"
    command = f"openssl req -x509 {key} {name} -out {folder}/cert.pem"
    subprocess.run(command.split(), check=True, capture_output=True)
    with receivers.started(folder, LOOPBACK) as started:
        yield started


@pytest.fixture(autouse=True)
def _own_log(monkeypatch, caplog):
    """Salt's handler would keep the records, and print them when pytest has closed its streams."""
    log = logging.getLogger("kvmha.notifications")
    monkeypatch.setattr(log, "propagate", False)
    monkeypatch.setattr(log, "handlers", [caplog.handler])


@pytest.fixture
def servers(running, monkeypatch):
    monkeypatch.setenv("SSL_CERT_FILE", str(running.folder / "cert.pem"))
    for name in ("mail.jsonl", "webhook.jsonl", "down"):
        files.remove(running.folder / name)
    return running


@pytest.fixture
def deploy(servers, tmp_path):
    def deployed(
        to=("ops@example.com",), password=receivers.PASSWORD, url=servers.url, port=servers.smtp
    ):
        login = {"user": receivers.USER, "password": "secret:smtp"}
        mail = Mail(server=LOOPBACK, port=port, sender="kvmha@example.com", to=to, **login)
        notifications = Notifications(mail=mail, webhook="secret:chat")
        secrets = {"secret:smtp": password, "secret:chat": url}
        settings = desired.Settings("alpha", "ha-host1", notifications, secrets)
        notifications_notifications.apply(Node(tmp_path), settings, tmp_path)
        return settings

    return deployed


def sentences(servers):
    return [[item["sentence"] for item in servers.got(by)] for by in ("mail", "webhook")]


def errors(root):
    return {message.to: message.error for message in outbox.messages(root)}


def test_a_message_arrives_once_by_mail_and_by_webhook(servers, deploy, tmp_path):
    deploy()
    outbox.post("backup_failed", "The backup of db1 failed.", root=tmp_path)
    for _ in range(2):
        Courier(tmp_path).deliver(0)
    (mail,), (post,) = servers.got("mail"), servers.got("webhook")
    assert mail["logged_in"] and mail["to"] == ["ops@example.com"]
    assert mail["headers"]["Subject"] == "[alpha] The backup of db1 failed."
    assert (
        mail["kind"] == post["kind"] == "backup_failed"
        and post["content_type"] == "application/json"
    )
    assert post["text"].startswith("[alpha] The backup of db1 failed. (")
    assert [item.kind for item in Store.of_host(tmp_path).entries()] == ["backup_failed"]


def test_messages_wait_in_order_while_the_servers_are_down(servers, deploy, tmp_path):
    deploy()
    (servers.folder / "down").touch()
    for sentence in ("One.", "Two."):
        outbox.post("test", sentence, root=tmp_path)
    courier = Courier(tmp_path)
    courier.deliver(0)
    assert errors(tmp_path) == {
        "ops@example.com": "the server responded 451 4.3.0 try again later",
        "webhook": "the server responded with HTTP status 503",
    }
    (servers.folder / "down").unlink()
    courier.deliver(29)
    assert sentences(servers) == [[], []]
    courier.deliver(30)
    assert sentences(servers) == [["One.", "Two."]] * 2 and not errors(tmp_path)


def test_a_wrong_password_is_tried_ever_less_and_new_settings_at_once(servers, deploy, tmp_path):
    deploy(password="wrong-password")
    (servers.folder / "down").touch()
    outbox.post("test", "One.", root=tmp_path)
    courier = Courier(tmp_path)
    for hour in range(9):
        courier.deliver(hour * 3600)
    assert {to: due - 8 * 3600 for to, (due, _) in courier.retries.items()} == {
        "ops@example.com": 3600,
        "webhook": 120,
    }
    (servers.folder / "down").unlink()
    deploy()
    courier.deliver(8 * 3600 + 1)
    assert sentences(servers) == [["One."]] * 2


def test_a_refused_message_waits_only_until_a_later_one_arrives(servers, deploy, tmp_path):
    deploy()
    courier = Courier(tmp_path)
    for sentence, waiting in (("Like spam.", 2), ("Two.", 0)):
        outbox.post("test", sentence, root=tmp_path)
        courier.deliver(0)
        assert len(errors(tmp_path)) == waiting
    assert sentences(servers) == [["Two."]] * 2


def test_an_old_message_is_a_problem_that_closes_no_gate(deploy, tmp_path, example):
    spec, message = load(example("lab")), outbox.compose(deploy(), "test", "One.", "webhook")
    for seconds in (800, 1000):
        outbox.store(replace(message, time=message.time - seconds), tmp_path)
        snapshot = Snapshot(0.0, (observed("ha-host1", **for_status(tmp_path)),))
        assert ("NOTIFY_UNDELIVERED" in status(spec, snapshot).problem_codes) == (seconds > 900)
    closing = {it.code for gate in GATES.values() for it in gate.problems(spec, snapshot)}
    assert "NOTIFY_UNDELIVERED" not in closing


def test_the_port_for_tls_has_it_from_the_start(servers, deploy, tmp_path, monkeypatch):
    monkeypatch.setattr(model_notifications, "TLS_PORT", servers.smtps)
    deploy(port=servers.smtps)
    outbox.post("resolved", "One.", root=tmp_path, resolves="quorum_lost")
    Courier(tmp_path).deliver(0)
    (mail,), (post,) = servers.got("mail"), servers.got("webhook")
    assert mail["logged_in"]
    assert mail["headers"]["X-Kvmha-Resolves"] == post["resolves"] == "quorum_lost"
    monkeypatch.delenv("SSL_CERT_FILE")
    outbox.post("test", "Two.", root=tmp_path)
    Courier(tmp_path).deliver(0)
    assert "certificate verify failed" in errors(tmp_path)["ops@example.com"]


def test_teams_and_discord_get_their_formats_without_markup(servers, deploy, tmp_path):
    for path in (receivers.TEAMS, receivers.DISCORD):
        deploy(url=servers.url.replace(receivers.HOOK, path))
        outbox.post("test", "``` @everyone [a](b) " * 200, root=tmp_path)
        Courier(tmp_path).deliver(0)
    teams, discord = servers.got("webhook")
    (attachment,) = teams["attachments"]
    (run,) = attachment["content"]["body"][0]["inlines"]
    assert (teams["type"], teams["kind"], run["type"]) == ("message", "test", "TextRun")
    assert run["text"].startswith("[alpha] ``` @everyone [a](b)")
    assert discord["allowed_mentions"] == {"parse": []} and len(discord["content"]) <= 2000
    before, _, after = discord["content"].split("```")
    assert before == after == ""


def test_text_stays_text(servers, deploy, tmp_path):
    deploy()
    sentence = "für\r\nBcc: x@example.com\n.\n<!channel> =?utf-8?q?=0D=0AX-Added:_1?="
    outbox.post("test", sentence, root=tmp_path)
    Courier(tmp_path).deliver(0)
    (mail,), (post,) = servers.got("mail"), servers.got("webhook")
    assert mail["sentence"] == post["sentence"] == " ".join(sentence.splitlines())
    assert not {"Bcc", "X-Added"} & mail["headers"].keys() and mail["to"] == ["ops@example.com"]
    assert "\n" not in mail["headers"]["Subject"] and "&lt;!channel&gt;" in post["text"]


def test_errors_quote_no_secret(servers, deploy, tmp_path, caplog):
    deploy(password="wrong-password", url=f"{servers.url}-moved")
    outbox.post("test", "One.", root=tmp_path)
    Courier(tmp_path).deliver(0)
    assert errors(tmp_path) == {
        "ops@example.com": "the server responded 535 (secret)?",
        "webhook": "the server responded with HTTP status 301",
    }
    assert "535" in caplog.text and "wrong-password" not in caplog.text


def test_an_unknown_certificate_gets_no_mail(servers, deploy, tmp_path, monkeypatch):
    deploy()
    monkeypatch.delenv("SSL_CERT_FILE")
    outbox.post("test", "One.", root=tmp_path)
    Courier(tmp_path).deliver(0)
    assert "certificate verify failed" in errors(tmp_path)["ops@example.com"]
    assert sentences(servers) == [[], ["One."]]


def test_a_damaged_or_outdated_message_holds_up_no_other(servers, deploy, tmp_path):
    settings = deploy()
    files.write(files.below(tmp_path, outbox.OUTBOX) / "0.json", '{"id": "')
    outbox.store(replace(outbox.compose(settings, "test", "Old.", "webhook"), time=1.0), tmp_path)
    outbox.store(outbox.compose(settings, "test", "Gone.", "former@example.com"), tmp_path)
    outbox.post("test", "One.", root=tmp_path)
    Courier(tmp_path).deliver(0)
    assert sentences(servers) == [["One."]] * 2 and not errors(tmp_path)


def test_the_service_delivers_a_test_and_each_result_is_reported(servers, deploy, tmp_path):
    settings = deploy(to=("nobody@example.com", "ops@example.com"))
    argv = [sys.executable, "-m", watcher.__name__, str(tmp_path)]
    environment = os.environ | {"PYTHONPATH": str(ROOT / "_utils"), "PATH": str(tmp_path)}
    with subprocess.Popen(argv, env=environment) as service:
        try:
            results = deliveries(settings, tmp_path)
        finally:
            service.kill()
    refusal = "the server responded 550 5.1.1 no such user"
    assert results == {"webhook": "", "nobody@example.com": refusal, "ops@example.com": ""}
    assert sentences(servers) == [["This is a test from ha-host1."]] * 2 and not errors(tmp_path)


def test_the_setup_converges_hides_its_secrets_and_forgets_them(deploy, tmp_path):
    settings, node = deploy(), Node(tmp_path)
    assert notifications_notifications.plan(node, settings, tmp_path).changes[-1].new == "start"
    notifications_notifications.apply(node, settings, tmp_path)
    assert not notifications_notifications.plan(node, settings, tmp_path)
    assert not files.is_readable_by_others(files.below(tmp_path, desired.SETTINGS))
    others = (replace(settings, secrets={**settings.secrets, "secret:smtp": it}) for it in "ab")
    one, other = (notifications_notifications.plan(node, it, tmp_path) for it in others)
    assert one and one.to_dict() == other.to_dict()
    outbox.post("test", "One.", root=tmp_path)
    nobody = replace(settings, notifications=Notifications())
    assert len(notifications_notifications.plan(node, nobody, tmp_path).changes) == 2
    notifications_notifications.apply(node, nobody, tmp_path)
    outbox.post("test", "Two.", root=tmp_path)
    assert not notifications_notifications.plan(node, nobody, tmp_path) and node.active == {
        desired.UNIT
    }
    assert not errors(tmp_path) and outbox.read_settings(tmp_path).secrets == {}


@pytest.mark.parametrize(
    "url", ["chat/T0P", "file:///T0P", "https://a:T0P@chat/", "http://c/T0P x"]
)
def test_a_bad_url_is_refused_and_not_shown(url, tmp_path):
    settings = desired.Settings("alpha", "n", Notifications(webhook="secret:a"), {"secret:a": url})
    with pytest.raises(KvmhaError, match="not a valid URL") as refusal:
        notifications_notifications.plan(Node(tmp_path), settings, tmp_path)
    assert "T0P" not in str(refusal.value)
