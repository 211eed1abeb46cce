"""Sign a function's result with the minion's key, so that the master can verify the sender.

kvmha requests this executor in its calls. The Salt master forwards any event from a minion,
including a response in another minion's name. The signature uses the minion's accepted Salt key.

This module uses Python 3.6 syntax and does not import the kvmha library, because it also signs
the results of ``cannot_run_kvmha``.
"""

import base64
import hashlib
import json
import logging
import zlib

from salt.exceptions import SaltException
from salt.utils.verify import valid_id

from salt import crypt, payload

log = logging.getLogger(__name__)

# Bytes. The master trims an event above ``max_event_size``, which is 1 MiB by default.
_PACKED_ABOVE, _MOST_UNPACKED = 64 << 10, 64 << 20


def allow_missing_func(_function):
    """Have Salt leave functions that do not exist to ``execute``."""
    return True


def execute(opts, data, func, args, kwargs):
    """Return ``answer``, ``success`` and ``signature``; what ``func`` raises is an answer.

    A large answer is ``packed``, and ``answer`` is the digest of that: see ``unpack``.
    """
    try:
        answer = _call(opts, data, func, args, kwargs)
        success = not __context__.get("retcode")
    except Exception as error:
        success = False
        answer = str(error)
        if not isinstance(error, SaltException):
            log.exception("%s failed", data["fun"])
            answer = "{}: {}".format(type(error).__name__, error)
    plain = payload.dumps(answer)
    if len(plain) > _PACKED_ABOVE:
        packed = base64.b64encode(zlib.compress(plain)).decode()
        answer = _digest(packed)  # its signature still holds if Salt trims the rest
        signature = sign(opts, data["jid"], answer, success, "packed")
        return {"answer": answer, "success": success, "signature": signature, "packed": packed}
    answer = payload.loads(plain)  # as it arrives at the master
    signature = sign(opts, data["jid"], answer, success)
    return {"answer": answer, "success": success, "signature": signature}


def _call(opts, data, func, args, kwargs):
    """Call ``func`` as this minion calls it without this executor."""
    if not callable(func):
        raise SaltException(__salt__.missing_fun_string(func))
    names = opts.get("module_executors") or ["direct_call"]
    names = [names] if isinstance(names, str) else list(names)
    if opts.get("sudo_user"):
        names[-1] = "sudo"
    for name in names:
        answer = __executors__[name + ".execute"](opts, data, func, args, kwargs)
        if answer is not None:
            return answer
    return None


def sign(opts, *content):
    """Return the signature of this minion for ``content``, which is data that JSON can hold."""
    algorithm = opts.get("signing_algorithm", "")
    path = "{}/minion.pem".format(opts["pki_dir"])
    signature = crypt.sign_message(path, _message(opts["id"], content), **_options(algorithm))
    return "{}:{}".format(algorithm, base64.b64encode(signature).decode())


def is_signed(opts, minion, signature, *content):
    """Tell, on the master, whether ``minion`` itself has made ``signature`` for ``content``."""
    try:
        if not valid_id(opts, minion):  # it names a file, and may have come with an event
            return False
        algorithm, _, text = signature.partition(":")
        path = "{}/minions/{}".format(opts.get("cluster_pki_dir") or opts["pki_dir"], minion)
        raw = base64.b64decode(text)
        return crypt.verify_signature(path, _message(minion, content), raw, **_options(algorithm))
    except Exception as error:
        log.debug("no valid signature from %s: %s", minion, error)
        return False


def unpack(opts, packed, digest, success):
    """Return, on the master, answer and success of what a minion has packed."""
    if not isinstance(packed, str) or _digest(packed) != digest:
        limit = opts["max_event_size"]
        text = "Salt trimmed its response, which is larger than max_event_size ({} bytes)"
        hint = " (hint: set max_event_size: {} in the master's configuration, and restart it)"
        return text.format(limit) + hint.format(8 * limit), False
    try:
        plain = zlib.decompressobj().decompress(base64.b64decode(packed), _MOST_UNPACKED)
        return payload.loads(plain), success
    except Exception:
        return "its response is damaged, or larger than {} MiB".format(_MOST_UNPACKED >> 20), False


def _digest(packed):
    return hashlib.sha256(packed.encode(errors="replace")).hexdigest()


def _message(minion, content):
    return hashlib.sha256(json.dumps([minion, content], default=str).encode()).hexdigest().encode()


def _options(algorithm):
    """Return what chooses the algorithm; Salt 3006.0 knows one and takes no such argument."""
    return {"algorithm": algorithm} if algorithm else {}
