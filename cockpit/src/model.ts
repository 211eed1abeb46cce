// The lines of `kvmha overview --json-lines`.

export type Kind = "" | "odd" | "bad";

export interface Cell {
  text: string;
  kind: Kind;
  share: number | null;
}

export interface Host {
  name: string;
  state: Cell;
  memory: Cell;
  cpus: Cell;
  uptime: Cell;
  vms: string[];
  in_maintenance: boolean;
}

export interface Vm {
  state: string;
  hosts: string[];
  addresses: string[];
  memory: number;
  vcpus: number;
  disk_size: number;
  disk_used: number | null;
  last_backup: number | null;
  unknown: string[];
  tags: string[];
  tier: string;
  description: string;
  disks: { name: string; size: number }[];
  bridges: string[];
  use: [string, string][];
}

export interface Cluster {
  cluster: string;
  problems: string[];
  notes: string[];
  failover: { text: string; kind: Kind; reasons: string[] };
  commands: string[];
  hosts: Host[];
  storage: { name: string; type: string; space: Cell; hosts: Cell }[];
  vms: Record<string, Vm>;
}

export interface User {
  name: string;
  role: string;
  verbs: string[];
  /** null stands for all VMs. */
  vms: string[] | null;
}

export interface Overview {
  user: User;
  /** The value of `--minion` for each cluster. */
  clusters: Record<string, string>;
  age: number;
  error: string;
  state: Cluster | null;
}

/** Only decides which buttons are shown: the command enforces the roles. */
export function mayUse(user: User, verb: string, vm?: string): boolean {
  return user.verbs.includes(verb) && (!vm || !user.vms || user.vms.includes(vm));
}
