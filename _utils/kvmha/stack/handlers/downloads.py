"""Downloads files from the Salt master or a web server. Images are deleted after use."""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Mapping
from contextlib import suppress
from http import HTTPStatus
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.stack.host import room

_REMOTE = ("salt://", "http://", "https://")
_ELSEWHERE = "free some space, or put the image on a cluster filesystem and specify that path"


class Downloads:
    """Downloads one VM's images into a separate directory in the minion's cache.

    ``salt`` and ``opts`` are ``__salt__`` and ``__opts__``. The first download removes the files
    that a killed run has left for this VM.
    """

    def __init__(
        self, salt: Mapping[str, Callable[..., Any]], opts: Mapping[str, Any], vm: str
    ) -> None:
        self._salt, self._opts = salt, opts
        self._folder = Path(opts["cachedir"], "kvmha", "images", vm)
        self._path: Path | None = None

    def fetch(self, source: str) -> str:
        """Download ``source`` if it is a URL; return a local path, valid until the next call."""
        if not source.startswith(_REMOTE):
            return source
        path = self._folder / hashlib.sha256(source.encode()).hexdigest()[:16]
        if path != self._path:
            self._path = path
            files.remove_folder(self._folder)
            files.make_folder(self._folder, mode=0o700)
            room.require([(self._folder, self.size(source))], source, _ELSEWHERE)
            self._download(source, path)
        return str(path)

    def close(self) -> None:
        """Remove the fetched image."""
        if self._path:
            self._path = None
            files.remove_folder(self._folder)

    def _download(self, source: str, path: Path) -> None:
        from salt.exceptions import SaltException  # noqa: PLC0415 - the library loads without Salt

        try:
            is_found = self._salt["cp.get_url"](source, str(path))
        except (SaltException, OSError) as error:
            hint = f"check the address, and the free space: df -h {self._opts['cachedir']}"
            raise KvmhaError(f"{source} cannot be fetched: {error}", hint=hint) from None
        if not is_found:
            raise _not_found(source)

    def size(self, source: str) -> int:
        """Return the size of the file or URL ``source`` in bytes; 0 if that is unknown."""
        with suppress(Exception):  # the download or the copy reports the error
            if not source.startswith(_REMOTE):
                return Path(source).stat().st_size
            is_salt = source.startswith("salt://")
            return self._size_on_master(source) if is_salt else self._size_on_web(source)
        return 0

    def _size_on_web(self, source: str) -> int:
        url = urlsplit(source)
        login = {"username": url.username, "password": url.password} if url.username else {}
        bare = url._replace(netloc=url.netloc.rpartition("@")[2]).geturl()  # Salt logs it
        answer = self._salt["http.query"](bare, method="HEAD", headers=True, status=True, **login)
        headers = {name.lower(): value for name, value in answer["headers"].items()}
        return int(headers["content-length"]) if answer["status"] == HTTPStatus.OK else 0

    def _size_on_master(self, source: str) -> int:
        import salt.fileclient  # noqa: PLC0415
        import salt.utils.url  # noqa: PLC0415

        path, environment = salt.utils.url.split_env(source)
        environment = environment or self._opts.get("saltenv") or "base"
        with salt.fileclient.get_file_client(self._opts) as client:
            return int(client.hash_and_stat_file(path, environment)[1][6])  # st_size


def read_text(salt: Mapping[str, Callable[..., Any]], source: str) -> str:
    """Return the contents of the ``salt://`` file ``source``; ``salt`` is ``__salt__``."""
    from salt.exceptions import SaltException  # noqa: PLC0415 - the library loads without Salt

    try:
        path = salt["cp.cache_file"](source)
    except SaltException as error:
        raise KvmhaError(f"{source} cannot be fetched: {error}") from None
    if not path:
        raise _not_found(source)
    return files.read(path) or ""


def _not_found(source: str) -> KvmhaError:
    """Return the error for a ``source`` that its server does not have."""
    server, hint = "the Salt master", "put the file under file_roots, or specify a local path"
    if not source.startswith("salt://"):
        server, hint = "the web server", "see the minion log, or specify a local path"
    return KvmhaError(f"{source} was not found on {server}", hint=hint)
