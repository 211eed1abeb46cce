import { useLayoutEffect, useState } from "preact/hooks";
import { ago, count, size } from "../format";
import { ActionButton } from "../jobs/action-button";
import type { Vm } from "../model";
import { href, option, replaceOptions } from "../place";
import { useSession } from "../session";
import { Button, Card, Empty, Label, VmState } from "../widgets/basics";
import { Select, TextInput } from "../widgets/inputs";
import { type Column, Table } from "../widgets/table";

type Row = Vm & { name: string };

const BY_NAME = new Intl.Collator("en", { numeric: true });

export function Tags({ tags }: { tags: string[] }) {
  return (
    <span class="tags">
      {tags.map((tag) => (
        <Label key={tag} color="outline">
          {tag}
        </Label>
      ))}
    </span>
  );
}

export function diskUse(vm: Vm): string {
  return `${vm.disk_used === null ? "" : `${size(vm.disk_used)} of `}${size(vm.disk_size)}`;
}

export function isOff(vm: Vm): boolean {
  return ["stopped", "down", "undeployed"].includes(vm.state);
}

function Power({ vm }: { vm: Row }) {
  const name = isOff(vm) || vm.state === "paused" ? "start" : "stop";
  return <ActionButton name={name} target={{ name: vm.name }} look="link inline" />;
}

const COLUMNS: Column<Row>[] = [
  ["Name", (vm) => <a href={href(["vms", vm.name])}>{vm.name}</a>],
  ["State", (vm) => <VmState state={vm.state} />],
  ["Host", (vm) => vm.hosts.join(", ") || "–"],
  ["Address", (vm) => vm.addresses[0] ?? "–", "wide"],
  ["Memory", (vm) => size(vm.memory), "wide"],
  ["Disks", diskUse, "wide"],
  ["Last backup", (vm) => (vm.last_backup ? ago(vm.last_backup) : "–"), "wide"],
  ["Tags", (vm) => <Tags tags={vm.tags} />, "wide"],
  ["Actions", (vm) => <Power vm={vm} />, "actions"],
];

function matches(vm: Row, search: string): boolean {
  const facts = [vm.name, vm.state, vm.tier, vm.description, vm.hosts, vm.addresses, vm.tags];
  const text = facts.flat().join(" ").toLowerCase();
  const words = search.toLowerCase().split(/\s+/);
  return words.every((word) => text.includes(word));
}

export function VmList() {
  // The address follows the field with a delay, so the field has a state of its own.
  const [search, setSearch] = useState(option("search"));
  const [inAddress, tag] = [option("search"), option("tag")];
  useLayoutEffect(() => {
    if (document.activeElement?.id !== "search" || !document.hasFocus()) setSearch(inAddress);
  }, [inAddress]);
  const filter = (next: { search: string; tag: string }) => {
    setSearch(next.search);
    replaceOptions(next);
  };

  const all = Object.entries(useSession().cluster.vms).map(([name, vm]) => ({ ...vm, name }));
  const rows = all.filter((vm) => matches(vm, search) && (!tag || vm.tags.includes(tag)));
  rows.sort((one, other) => BY_NAME.compare(one.name, other.name));
  const tags = [...new Set([...all.flatMap((vm) => vm.tags), tag])].filter(Boolean).sort();
  const running = all.filter((vm) => vm.state === "running").length;
  const tools = (
    <>
      <small id="vm-count" role="status">
        {search || tag
          ? `${rows.length} of ${count(all.length, "VM")}`
          : `${count(all.length, "VM")}, ${running} running`}
      </small>
      <TextInput
        id="search"
        type="search"
        aria-label="Search VMs"
        placeholder="Name, host, state, address"
        value={search}
        onValue={(search) => filter({ search, tag })}
      />
      {tags.length > 0 && (
        <Select
          id="tag"
          aria-label="Tag"
          value={tag}
          choices={["", ...tags].map((it) => [it, it || "All tags"])}
          onValue={(tag) => filter({ search, tag })}
        />
      )}
      <ActionButton name="create" look="primary" />
    </>
  );
  return (
    <Card id="vms" title="Virtual machines" tools={tools}>
      {rows.length > 0 && <Table rows={rows} name={(vm) => vm.name} columns={COLUMNS} />}
      {!all.length && <Empty title="This cluster has no VMs yet" />}
      {all.length > 0 && !rows.length && (
        <Empty title="No VM matches">
          <Button id="show-all" look="link" onClick={() => filter({ search: "", tag: "" })}>
            Show all VMs
          </Button>
        </Empty>
      )}
    </Card>
  );
}
