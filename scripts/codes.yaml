# Meaning and next step of the codes that no case in tests/cases shows: see codes_page.py.
BAD_ADDRESS:
  - "The value is not an IP address."
  - "Specify an IPv4 or IPv6 address without a prefix length."
BAD_AGENT:
  - "The value is not the name of a resource agent."
  - "Use `class:provider:type` or `class:type`, such as `ocf:heartbeat:IPaddr2`."
BAD_DURATION:
  - "The value is not a duration, or has no unit."
  - "Specify a number and a unit, such as `30s` or `5min`."
BAD_NAME:
  - "The name is not valid for this key. It may contain a character that only resembles an ASCII letter."
  - "Type the name again, with the characters that the hint lists."
BAD_PATH:
  - "The value is not a plain absolute path."
  - "Start the path with `/`, and use no `..`, spaces or `;`."
BAD_SIZE:
  - "The value is not a size with a unit."
  - "Specify a number and a unit, such as `16GiB`."
BESIDE:
  - "A key of kvmha is at the top level of the file, where kvmha ignores it. Or the file has an `include`, which the check does not follow."
  - "Indent the key below `kvmha`, unless it belongs to another formula. Name included files, too."
CAPACITY_UNKNOWN:
  - "The cluster is to place by memory, but a host has not recorded its capacity yet."
  - "Deploy, or first run the command in the hint to preview the moves."
CIB_CLONE_TAKEN:
  - "A clone or bundle with this id exists in the cluster and contains a different resource."
  - "Rename one of the two."
CIB_CONTRADICTION:
  - "The desired configuration contradicts itself. For example, it refers to an object that `unmanaged: remove` would delete."
  - "Add that object to the pillar, or remove the reference."
CIB_ID_TAKEN:
  - "An object of another kind already has this id in the CIB."
  - "Rename one of the two."
CIB_ID_TWICE:
  - "The pillar produces two CIB objects with the same id."
  - "Give each its own id, or remove the duplicate."
CIB_RESOURCE_NEEDED:
  - "A resource cannot be removed because another object depends on it."
  - "First remove the object that the message names."
CIB_UNSAYABLE:
  - "A part of the CIB has no equivalent in the pillar. It stays unchanged in the cluster."
  - "To export the rest, remove that part from a copy of the CIB and pass the copy as `cib_file`."
CONSENT_WITHOUT_CONTENT:
  - "A consent names a disk but not its content. The name could later refer to another disk."
  - "Remove the entry, run `salt-run kvmha.plan`, and copy the [consent](../how-to/overwrite-disks.md) that it prints."
FAULT_DISK:
  - "A disk fault cannot be injected on this device."
  - "Check the reason in the message against the requirements of [disk faults](../how-to/drills.md#limits-of-faults)."
HIDDEN_CHARACTER:
  - "The value contains an invisible character, often from copy and paste."
  - "Type the value again on one line."
JINJA:
  - "`kvmha.validate_pillar` cannot check a file that contains Jinja."
  - "Run it on the master without a file, to check the rendered pillar."
KEY_REPEATED:
  - "A key appears twice in one mapping. Salt rejects such a file. Or two files set the same list, or a VM has both `cores` and `vcpus`."
  - "Merge the two entries."
LEFT_EMPTY:
  - "A list has no value, and an empty list has a meaning of its own here."
  - "Add the items, or write `[]` if you mean none."
MASKED:
  - "The values are asterisks, because `pillar.get` of Salt 3008 masks them."
  - "Pass `__pillar__['kvmha']` in Python, or `pillar['kvmha'] | json` in an SLS file."
MISSING:
  - "A required key or parameter is missing or empty."
  - "Set it. The [pillar reference](pillar.md) marks the required keys."
NEEDS_PACEMAKER:
  - "A document for OCFS2 without Pacemaker contains a filesystem that needs Pacemaker."
  - "Use OCFS2 with `storage.ocfs2.stack: o2cb`, or pass the pillar of a whole cluster."
NOT_A_CHOICE:
  - "The value is not one of the allowed values."
  - "Use a value that the message lists."
NOT_EXPORTABLE:
  - "A line of corosync.conf cannot be exported to the pillar, such as the secret `totem.key`."
  - "Follow the hint, or remove the line from a copy of the file and pass the copy as `path`."
NOT_UNIQUE:
  - "Two resources have the same value for a parameter that their agent declares unique."
  - "Change the parameter of one resource."
NOT_UTF8:
  - "The file is not encoded in UTF-8."
  - "Save it as UTF-8."
NOT_YAML:
  - "The file, or the YAML field of the form, is not valid YAML."
  - "Check indentation and quotes at the reported line."
OUT_OF_RANGE:
  - "The value is too small or too large."
  - "Use a value within the limits in the [pillar reference](pillar.md)."
REREAD:
  - "This number may not be read as you meant it: YAML drops leading and trailing zeros, and reads colons as base 60. A point never separates thousands. Memory without a unit is read as MiB."
  - "Put text in quotes, write numbers without separators, and give sizes a unit."
SECRET_INLINE:
  - "A password appears in the `kvmha` document."
  - "Move it to `kvmha_secrets` and refer to it by name. For URLs, kernel command lines and domain XML, follow the hint."
SECRET_MISSING:
  - "A secret is neither in this minion's pillar nor in the cluster."
  - "Add it to `kvmha_secrets`, and check that the top file assigns that pillar to the nodes."
TOO_DEEP:
  - "The document is nested too deeply."
  - "Check for a YAML alias that refers to itself, or a faulty template."
TOO_LARGE:
  - "The pillar exceeds one of the [limits](limits.md)."
  - "Check for a faulty template and for nested aliases, or split the cluster."
TOO_LONG:
  - "The file contains a number with thousands of digits."
  - "Fix or remove the number."
TYPE_NOT_ON_PLATFORM:
  - "The node's platform does not support this filesystem: OCFS2 on SLES 16, or GFS2 on SLES 15 before SP7."
  - "Set the `type` that the hint names. For existing data, first read [Choosing a filesystem](../explanation/filesystems.md)."
TYPOGRAPHIC_QUOTES:
  - "A value is in the curved quotes of a word processor or web page. YAML keeps them as a part of the value."
  - "Replace them with straight quotes."
UNKNOWN_KEY:
  - "The key does not exist at this place."
  - "Check its spelling and indentation against the [pillar reference](pillar.md)."
UNKNOWN_OPTION:
  - "Pacemaker or the agent has no option of this name."
  - "Fix the spelling. `crm_resource --show-metadata AGENT` lists an agent's parameters."
UNQUOTED:
  - "YAML reads the value as something other than text, such as a number or a boolean."
  - "Put the value in quotes."
WRONG_FOR_KIND:
  - "The key does not apply to an object of this type."
  - "Remove the key, or change the type to one that the hint names."
WRONG_KIND:
  - "The value has the wrong type, such as a list instead of a mapping."
  - "Compare it with the example in the [pillar reference](pillar.md)."
