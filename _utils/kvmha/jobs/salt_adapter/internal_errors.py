"""An unexpected exception in a runner function ends ``salt-run`` with a failure status."""

from __future__ import annotations

import functools
import logging
import traceback
from collections.abc import Callable
from typing import Any

from kvmha.core.errors import KvmhaError

log = logging.getLogger(__name__)


def reporting_errors(function: Callable[..., Any]) -> Callable[..., Any]:
    """Return the runner function ``function`` so that it answers an exception with ``problems``.

    Salt takes a TypeError for wrong arguments, and exits with 0.
    """

    @functools.wraps(function)
    def call(*args: Any, **kwargs: Any) -> Any:
        try:
            return function(*args, **kwargs)
        except Exception as error:
            if type(error).__name__ == "SaltInvocationError":  # Salt reports it as a failure
                raise
            log.debug("kvmha.%s failed", function.__name__, exc_info=True)
            function.__globals__["__context__"]["retcode"] = 1
            return {"retcode": 1, "problems": [_text(error)]}

    return call


def _text(error: Exception) -> str:
    if isinstance(error, KvmhaError):
        return str(error)
    frame = traceback.extract_tb(error.__traceback__)[-1]
    text = f"internal error in {frame.filename}:{frame.lineno}: {type(error).__name__}: {error}"
    hint = "check the cluster with salt-run kvmha.status, and report this; -l debug adds details"
    return str(KvmhaError(text, hint=hint))
