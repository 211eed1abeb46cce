"""The program that asks a guest, run by a real bash: silence, ports, pages, a missing agent."""

from __future__ import annotations

import contextlib
import http.server
import os
import socket
import ssl
import subprocess
import threading
import time

import pytest

from kvmha.core.wait import eventually
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain import desired_monitor
from kvmha.stack.vms.files import stalls
from tests.support.real.libvirtd import as_system

PATIENT = "10min"  # longer than a test waits for the program


class Pages(http.server.BaseHTTPRequestHandler):
    """Answers each path with the status that it is."""

    def do_GET(self):
        self.send_response(int(self.path.strip("/") or 200))
        self.end_headers()
        self.wfile.write(b"all is \0 ready\n" * 4000)

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def served(tls=None):
    """Serve pages on a free port of this host; yield the port."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Pages) as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server.server_port
        server.shutdown()


@contextlib.contextmanager
def listening(*, accept=True):
    """Listen on a free port; without ``accept`` the queue is full and nobody is answered."""
    with socket.create_server(("127.0.0.1", 0), backlog=16 if accept else 0) as server:
        port = server.getsockname()[1]
        fillers = []
        for _ in range(0 if accept else 4):
            filler = socket.socket()
            filler.setblocking(False)
            filler.connect_ex(("127.0.0.1", port))
            fillers.append(filler)
        yield port
        for filler in fillers:
            filler.close()


@pytest.fixture(scope="module")
def tls(tmp_path_factory):
    """Return a server's context with a self-signed certificate for another name."""
    key, certificate = (tmp_path_factory.mktemp("tls") / name for name in ("key", "certificate"))
    request = ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=other"]
    subprocess.run([*request, "-keyout", key, "-out", certificate], check=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    return context


@pytest.fixture(autouse=True)
def _own_stalls(tmp_path, monkeypatch):
    monkeypatch.setenv("KVMHA_RUN", str(tmp_path))
    monkeypatch.setattr(stalls, "FOLDER", tmp_path / "stalled")


@pytest.fixture
def asked(example, changed, tmp_path):
    """Return a function that asks as ``monitor`` says: its exit code and its output.

    ``stand_in`` is a function of bash that takes the place of a program.
    """

    def ask(stand_in="", **monitor):
        changes = {
            "vms[0].monitor": {"timeout": "1s", **monitor},
            "vms[0].monitor_timeout": "20min",
            "storage.filesystems[0].mount": str(tmp_path),
        }
        spec = load(changed(example("lab"), changes))
        program = tmp_path / "monitor"
        program.write_text(desired_monitor.script(spec, spec.vms[0]))
        program.chmod(0o755)
        (tmp_path / "stand-in").write_text(stand_in)
        argv = ["env", f"BASH_ENV={tmp_path}/stand-in", program]
        done = subprocess.run(argv, capture_output=True, text=True, check=False, timeout=120)
        assert not done.stderr
        return done.returncode, done.stdout.strip()

    return ask


@pytest.fixture
def log(tmp_path):
    """Return the file of the guest's serial line."""
    path = tmp_path / "web1" / "serial.log"
    path.parent.mkdir()
    path.write_text("0000000001 abcdefgh\n")
    return path


def test_guest_that_speaks_is_alive_at_once(asked, log):
    assert log.exists()
    assert asked("sleep() { echo paused; }", serial={}, timeout=PATIENT) == (0, "")


def test_silence_is_told_with_its_length(asked, log):
    last = int(time.time()) - 100
    os.utime(log, (last, last))
    code, output = asked(serial={"max_age": "30s"})
    assert code == 1 and output.startswith("silent on its serial line for ")
    assert 99 <= int(output.split()[-2]) <= time.time() - last


@pytest.mark.parametrize(("step", "max_age", "status"), [(3600, "60s", 0), (-3600, "1s", 1)])
@pytest.mark.parametrize("has_written", [False, True])
def test_a_step_of_the_clock_changes_no_verdict(asked, log, step, max_age, status, *, has_written):
    (log.parent.parent / "vms").mkdir()
    os.utime(log, (time.time() - 2,) * 2)
    assert asked(serial={"max_age": "60s"})[0] == 0
    if has_written:
        log.touch()
    clock = f'printf() {{ builtin printf -v "$2" %s $(($(date +%s) + {step})); }}'
    eventually(
        lambda: "" if asked(clock, serial={"max_age": max_age})[0] == status else "no", timeout=30
    )


@pytest.mark.usefixtures("log")
def test_a_check_that_cannot_be_run_is_no_failure_of_the_guest(asked):
    broken = "stat() { return 126; }; timeout() { return 126; }"
    for check in ({"serial": {}}, {"http": {"url": "http://127.0.0.1/"}}):
        assert asked(broken, **check) == (126, "this host cannot run the check")


def test_guest_that_speaks_within_the_timeout_is_alive(asked, log):
    os.utime(log, (0, 0))
    speaks_in_the_pause = f"sleep() {{ touch {log}; }}"
    assert asked(speaks_in_the_pause, serial={"max_age": "30s"}, timeout=PATIENT) == (0, "")


def test_a_log_that_only_qemu_has_made_is_not_a_guest_that_speaks(asked, log):
    log.write_text("")
    message = "silent on its serial line since its first start"
    assert asked(serial={"max_age": "30s"}) == (1, message)


def test_what_a_guest_wrote_before_its_start_does_not_end_that_start(asked, log, monkeypatch):
    starting = log.with_name("starting")
    starting.touch()
    monkeypatch.setenv("KVMHA_STARTING", str(starting))
    os.utime(log, (time.time() - 5,) * 2)
    assert asked(serial={"max_age": "30s"}) == (1, "silent on its serial line since its start")
    log.touch()
    assert asked(serial={"max_age": "30s"})[0] == 0


def test_missing_serial_log_is_named(asked, tmp_path):
    assert asked(serial={}) == (68, f"{tmp_path}/web1/serial.log cannot be read")


def test_port_that_listens_and_one_that_does_not(asked):
    with listening() as port:
        assert asked(tcp={"host": "127.0.0.1", "port": port}, timeout=PATIENT) == (0, "")
    message = f"127.0.0.1 port {port} takes no connection"
    assert asked(tcp={"host": "127.0.0.1", "port": port}) == (1, message)


# Each connection is tried in a network namespace that has nothing but what $SETUP makes.
ISOLATED = """timeout() {
    command timeout 60 unshare --net sh -c "$SETUP"'\nexec "$@"' sh "${@:2}"
}"""


@pytest.mark.parametrize(
    ("host", "setup"),
    [
        ("192.0.2.7", ""),
        ("192.0.2.7", "ip link set lo up; ip route add blackhole 192.0.2.0/24"),
        ("guest.invalid", ""),
    ],
    ids=["no route", "blackhole", "no name"],
)
@pytest.mark.parametrize("kind", ["tcp", "http", "https"])
def test_a_guest_that_cannot_be_reached_has_not_failed(asked, host, setup, kind):
    check = {"tcp": {"host": host, "port": 80}}
    if kind != "tcp":
        check = {"http": {"url": f"{kind}://{host}/"}}
    code, output = asked(f"SETUP='{setup}'\n{ISOLATED}", **check)
    assert code == 68 and output.startswith(f"this host cannot reach {host}: ")


def test_another_check_still_fails_a_guest_that_cannot_be_reached(asked, log):
    checks = {"tcp": {"host": "192.0.2.7", "port": 80}, "serial": {"max_age": "30s"}}
    assert asked(ISOLATED, **checks)[0] == 68
    os.utime(log, (0, 0))
    assert asked(ISOLATED, **checks)[0] == 1


def test_port_that_never_answers_costs_no_more_than_the_timeout(asked, tmp_path):
    recording = f'timeout() {{ echo $1 >> {tmp_path}/limits; command timeout "$@"; }}'
    with listening(accept=False) as port:
        code, output = asked(recording, tcp={"host": "127.0.0.1", "port": port}, timeout="2s")
    assert code == 68 and output.endswith("cannot ping the guest on a tap device")
    assert (tmp_path / "limits").read_text().split() in (["2"], ["1"], ["2", "1"], ["1", "1"])


@pytest.mark.parametrize(
    ("path", "expect", "message"),
    [
        ("/200", "", ""),
        ("/302", "", ""),
        ("/200", "is  ready", ""),
        ("/200", "it's ready", "{url} answers without it's ready"),
        ("/404", "", "{url} answers HTTP/1.0 404 Not Found"),
        ("/503", "ready", "{url} answers HTTP/1.0 503 Service Unavailable"),
    ],
)
@pytest.mark.parametrize("scheme", ["http", "https"])
def test_page_is_judged_by_status_and_text(asked, tls, *, scheme, path, expect, message):
    unhurried = 'timeout() { command timeout 120 "${@:2}"; }'  # the last try gets only a second
    with served(tls if scheme == "https" else None) as port:
        url = f"{scheme}://127.0.0.1:{port}{path}"
        code, output = asked(unhurried, http={"url": url, "expect": expect})
    assert (code, output) == (int(bool(message)), message.format(url=url))


def test_https_ignores_the_hosts_proxy(asked, tls):
    with served(tls) as port, listening() as proxy:
        settings = f"export https_proxy=http://127.0.0.1:{proxy} no_proxy= NO_PROXY="
        assert asked(settings, http={"url": f"https://127.0.0.1:{port}"}, timeout="20s") == (0, "")


def test_https_tells_a_silent_guest_from_a_host_without_curl(asked):
    without_curl = 'timeout() { command timeout "$1" "/nonexistent/$2"; }'
    with listening() as port:
        check = {"url": f"https://127.0.0.1:{port}/"}
        assert asked(http=check) == (1, f"{check['url']} does not respond")
        assert asked(without_curl, http=check) == (126, "this host cannot run the check")


def test_page_of_nobody_does_not_answer(asked):
    with listening() as port:
        pass
    url = f"http://127.0.0.1:{port}/"
    assert asked(http={"url": url}) == (1, f"{url} does not answer")


def test_what_listens_and_says_nothing_does_not_answer(asked):
    with listening() as port:
        url = f"http://127.0.0.1:{port}/"
        code, output = asked(http={"url": url}, timeout="2s")
    assert (code, output) == (1, f"{url} does not answer")


def test_all_has_to_be_true(asked, log):
    assert log.exists()
    with listening() as port:
        there = {"host": "127.0.0.1", "port": port}
        assert asked(serial={}, tcp=there, timeout=PATIENT)[0] == 0
    assert asked(serial={}, tcp=there)[0] == 1


@pytest.mark.parametrize(
    ("libvirt", "age", "status"), [("true", 600, 1), ("true", 5, 0), ("false", 600, 0)]
)
def test_a_silent_agent_counts_only_if_libvirt_could_ask_it(asked, libvirt, age, status):
    stand_in = f"timeout() {{ [[ $* == *dumpxml* ]] && {libvirt}; }}\n"
    stand_in += f"stat() {{ echo {int(time.time()) - age}; }}"
    assert asked(stand_in, guest_agent=True)[0] == status


def test_an_agent_that_answers_once_libvirt_has_time_passes(asked):
    stand_in = "timeout() { [[ $* != *dumpxml* ]] || is_free=1; [[ $is_free ]]; }"
    assert asked(stand_in, guest_agent=True) == (0, "the guest agent answers late")


@pytest.mark.parametrize(
    ("is_killed", "ago", "status"), [(True, 290, 0), (True, 370, 1), (False, 45, 0), (False, 70, 1)]
)
def test_a_stall_excuses_the_guest_for_a_limited_time(asked, log, is_killed, ago, status):
    os.utime(log, (0, 0))
    with contextlib.suppress(KeyboardInterrupt), stalls.stalling("web1"):
        if is_killed:
            raise KeyboardInterrupt
    mark = stalls.FOLDER / "web1"
    mark.write_text(f"{int(mark.read_text()) - ago}\n")
    assert asked(serial={"max_age": "30s"})[0] == status


def test_a_stall_excuses_ports_and_pages_but_ends_no_start(asked, monkeypatch):
    stalls.begin("web1")
    with listening(accept=False) as port:
        there = {"host": "127.0.0.1", "port": port}
        assert asked(tcp=there)[0] == asked(http={"url": f"http://127.0.0.1:{port}/"})[0] == 0
        monkeypatch.setenv("KVMHA_STARTING", "/dev/null")
        assert asked(tcp=there)[0] == 75


@pytest.mark.parametrize(("running", "status"), [("<devices/>", 0), ("org.qemu.guest_agent.0", 1)])
def test_a_check_waits_for_its_device_until_the_next_start(asked, tmp_path, running, status):
    asked("timeout() { [[ $* == *dumpxml* ]]; }", guest_agent=True)
    (tmp_path / "qemu").mkdir()
    (tmp_path / "qemu/web1.xml").write_text(running)
    argv = [*as_system(tmp_path), "env", f"BASH_ENV={tmp_path}/stand-in", tmp_path / "monitor"]
    assert subprocess.run(argv, check=False).returncode == status
