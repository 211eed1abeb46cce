"""What one version of corosync cannot do though the spec is valid: checked once a host is known.

corosync 2 (SLES 15, Leap 15) has no knet. It sends by UDP on two links at most, both of
IPv4 or both of IPv6, and encrypts that.
corosync 3 encrypts, and uses several links, with knet only.
Source: corosync.conf(5) and totemconfig.c of 2.4 and 3.1.

No transport suits both, and corosync 2 silently takes ``knet`` for multicast. So the default is
``auto``, and the host's version decides. A pillar key for the platform would allow an earlier
check, but could be wrong.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator

from kvmha.core.errors import InvalidInput, Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.corosync.validate import links_suit_transport
from kvmha.stack.corosync.validate_quorum import words_suit_the_transport

_PLACE = "corosync.transport"


def fitted(spec: ClusterSpec, version: int) -> ClusterSpec:
    """Return ``spec`` as corosync ``version`` (2 or 3) takes it: with ``transport: auto`` decided.

    Raises InvalidInput for what that version cannot do.
    """
    if mistakes := problems(spec, version):
        raise InvalidInput(f"pillar kvmha, for corosync {version} on this host,", mistakes)
    return _decided(spec, version)


def problems(spec: ClusterSpec, version: int) -> list[Problem]:
    """Return what corosync ``version`` cannot do of ``spec``."""
    chosen = _decided(spec, version)
    refused = _refused_by_2 if version == 2 else _refused_by_3
    return [*refused(chosen), *words_suit_the_transport(chosen)]


def _decided(spec: ClusterSpec, version: int) -> ClusterSpec:
    corosync = spec.corosync
    if corosync.transport == "auto":
        transport = "udpu" if version == 2 else "knet"
        corosync = dataclasses.replace(corosync, transport=transport)
    if version == 2 and not corosync.encrypts and corosync.totem.secauth is None:
        # Without a word corosync 2 encrypts, and corosync 3 does not.
        totem = dataclasses.replace(corosync.totem, secauth=False)
        corosync = dataclasses.replace(corosync, totem=totem)
    return dataclasses.replace(spec, corosync=corosync)


def _refused_by_2(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse knet, which corosync 2 takes for UDP multicast without a word."""
    if spec.corosync.transport == "knet":
        message = "corosync 2 has no knet, and SLES 15 and Leap 15 have no corosync 3"
        hint = "set it to auto, which selects encrypted udpu on corosync 2"
        yield Problem(_PLACE, message, hint, "KNET_WITH_COROSYNC_2")
        return
    yield from links_suit_transport(spec)
    for index, node in enumerate(spec.nodes):
        if len({":" in address for address in node.links}) > 1:
            message = "corosync 2 cannot mix IPv4 and IPv6 links"
            hint = "use the same address family on all links"
            yield Problem(f"nodes[{index}].links", message, hint, "FAMILIES_WITH_COROSYNC_2")


def _refused_by_3(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse encryption and second links without knet."""
    corosync = spec.corosync
    if corosync.transport == "knet":
        return
    if corosync.encrypts or corosync.totem.secauth:
        message = f"corosync 3 cannot encrypt {corosync.transport}"
        hint = "set it to auto, which selects knet and supports encryption"
        yield Problem(_PLACE, message, hint, "CRYPTO_WITHOUT_KNET")
    if any(len(node.links) > 1 for node in spec.nodes):
        message = f"corosync 3 supports only one link with {corosync.transport}"
        hint = "set it to auto, which selects knet and uses all links"
        yield Problem(_PLACE, message, hint, "LINKS_WITHOUT_KNET")
