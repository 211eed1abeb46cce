// All jobs of the page. Each is a verb of kvmha, and each field is one of its options.

import type { Options } from "../command";
import { exactSize } from "../format";
import type { Cluster, Vm } from "../model";

export interface Field {
  option: string;
  label: string;
  help?: string;
  isRequired?: boolean;
  isFlag?: boolean;
  choices?: string[];
  /** The VM's present value. The option is passed only if the user changes it. */
  present?: string;
}

export interface Action {
  verb: string;
  label: string;
  /** The options in braces are filled in. */
  title: string;
  options?: Options;
  fields?: (cluster: Cluster, vm?: Vm) => Field[];
  /** The form opens with the preview of the verb alone, which tells the present state. */
  opensWithPreview?: boolean;
  isDangerous?: boolean;
}

const hardware = (vm?: Vm): Field[] => [
  { option: "memory", label: "Memory", help: "Such as 4GiB.", present: vm && exactSize(vm.memory) },
  { option: "vcpus", label: "CPUs", present: vm && String(vm.vcpus) },
  {
    option: "disk",
    label: "Disks",
    help: "The size of each disk, such as 40GiB,100GiB.",
    present: vm?.disks.map((disk) => exactSize(disk.size)).join(","),
  },
  {
    option: "bridge",
    label: "Networks",
    help: "The bridge of each interface, such as br0,br1.",
    present: vm?.bridges.join(","),
  },
  { option: "tags", label: "Tags", help: "Such as prod,web.", present: vm?.tags.join(",") },
];

export const ACTIONS = {
  start: { verb: "start-vm", label: "Start", title: "Start {name}" },
  stop: { verb: "stop-vm", label: "Stop", title: "Stop {name}" },
  "power-off": {
    verb: "stop-vm",
    label: "Power off",
    title: "Power off {name} without a shutdown",
    options: { force: true },
    isDangerous: true,
  },
  restart: { verb: "restart-vm", label: "Restart", title: "Restart {name}" },
  move: {
    verb: "move-vm",
    label: "Move",
    title: "Move {name}",
    fields: ({ hosts }, vm) => {
      const others = hosts.filter((it) => !it.in_maintenance && !vm?.hosts.includes(it.name));
      return [{ option: "to", label: "To host", choices: others.map((it) => it.name) }];
    },
  },
  snapshot: {
    verb: "snapshot-vm",
    label: "Take snapshot",
    title: "Take a snapshot of {name}",
    fields: () => [
      { option: "snapshot", label: "Name", help: "If empty, it is named after the time." },
      { option: "description", label: "Description" },
    ],
  },
  revert: { verb: "revert-vm", label: "Revert", title: "Revert {name} to {snapshot}", isDangerous: true },
  "delete-snapshot": {
    verb: "delete-snapshot",
    label: "Delete",
    title: "Delete the snapshot {snapshot} of {name}",
    isDangerous: true,
  },
  backup: {
    verb: "backup-vm",
    label: "Back up",
    title: "Back up {name}",
    fields: () => [{ option: "full", label: "Copy everything, not only changes", isFlag: true }],
  },
  restore: {
    verb: "restore-vm",
    label: "Restore",
    title: "Restore {name} from {backup}",
    fields: () => [{ option: "to", label: "Name of a new VM", help: "If empty, this VM's disks are replaced." }],
    isDangerous: true,
  },
  cd: {
    verb: "cdrom",
    label: "Change CD",
    title: "Change the CD of {name}",
    fields: () => [
      { option: "iso", label: "Image", help: "A file in the directory iso of its filesystem." },
      { option: "boot", label: "Boot from the CD now", isFlag: true },
      { option: "eject", label: "Eject the CD", isFlag: true },
    ],
    opensWithPreview: true,
  },
  create: {
    verb: "create-vm",
    label: "Create VM",
    title: "Create a VM",
    fields: () => [
      {
        option: "name",
        label: "Name",
        help: "Other fields may stay empty if the pillar has vm_defaults.",
        isRequired: true,
      },
      { option: "image", label: "Image", help: "A file in salt://images, or a URL. If empty, the disk is blank." },
      ...hardware(),
      { option: "ssh-key", label: "Public SSH key", help: "For an image with cloud-init." },
    ],
  },
  change: { verb: "set-vm", label: "Change settings", title: "Change {name}", fields: (_, vm) => hardware(vm) },
  clone: {
    verb: "clone-vm",
    label: "Clone",
    title: "Clone {name}",
    fields: () => [
      { option: "to", label: "Name of the new VM", isRequired: true },
      { option: "start", label: "Start it", isFlag: true },
    ],
  },
  delete: { verb: "delete-vm", label: "Delete VM", title: "Delete {name}", isDangerous: true },
  maintenance: { verb: "maintenance", label: "Begin maintenance", title: "Begin the maintenance of {node}" },
  "end-maintenance": {
    verb: "maintenance",
    label: "End maintenance",
    title: "End the maintenance of {node}",
    options: { end: true },
    fields: () => [{ option: "move-back", label: "Move its VMs back", isFlag: true }],
  },
} satisfies Record<string, Action>;

export type ActionName = keyof typeof ACTIONS;

export interface Request {
  action: Action;
  /** The options that name the job's VM, host, snapshot or backup. */
  target: Record<string, string>;
}

export function titleOf({ action, target }: Request): string {
  return action.title.replace(/\{(\w+)\}/g, (_, option) => target[option] ?? "");
}
