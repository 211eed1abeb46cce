// A VM's snapshots, backups and history. Each is read only when its tab is opened.

import { date, duration, size } from "../format";
import { ActionButton } from "../jobs/action-button";
import { useQuery } from "../query";
import { Alert, Busy, Button, Card, Empty } from "../widgets/basics";
import { type Column, Table } from "../widgets/table";

interface Props<Data, Row> {
  title: string;
  words: string[];
  /** Returns the rows, oldest first. The answer of a failed command may lack them. */
  rowsOf(data: Partial<Data>): Row[] | undefined;
  name(row: Row): string;
  columns: Column<Row>[];
  ifEmpty: string;
}

function Records<Data, Row>({ title, words, rowsOf, name, columns, ifEmpty }: Props<Data, Row>) {
  const [answer, reload] = useQuery<Partial<Data> & { notes?: string[] }>(words);
  const rows = [...((answer?.data && rowsOf(answer.data)) ?? [])].reverse();
  const tools = (
    <Button look="link small" onClick={reload}>
      Refresh
    </Button>
  );
  return (
    <Card id={title.toLowerCase()} title={title} tools={tools}>
      {!answer && <Busy>Loading</Busy>}
      {answer?.failure && (
        <Alert level="danger" title={`Cannot read the ${title.toLowerCase()}`}>
          {answer.failure}
        </Alert>
      )}
      {rows.length > 0 && <Table rows={rows} name={name} columns={columns} />}
      {answer && !answer.failure && !rows.length && <Empty title={ifEmpty} />}
      {answer?.data?.notes?.map((note) => (
        <small key={note}>{note}</small>
      ))}
    </Card>
  );
}

interface Snapshot {
  name: string;
  time: number;
  state: string;
  size: number;
  description: string;
}

export function Snapshots({ vm }: { vm: string }) {
  const actions = ({ name }: Snapshot) =>
    (["revert", "delete-snapshot"] as const).map((it) => (
      <ActionButton key={it} name={it} target={{ name: vm, snapshot: name }} look="link inline" />
    ));
  return (
    <Records<{ snapshots: Record<string, Snapshot[]> }, Snapshot>
      title="Snapshots"
      words={["snapshots", `--name=${vm}`]}
      rowsOf={(data) => data.snapshots?.[vm]}
      name={(it) => it.name}
      ifEmpty={`${vm} has no snapshots`}
      columns={[
        ["Name", (it) => <b>{it.name}</b>],
        ["Taken", (it) => date(it.time)],
        ["State", (it) => it.state, "wide"],
        ["Size", (it) => size(it.size), "wide"],
        ["Description", (it) => it.description, "wide"],
        ["Actions", actions, "actions"],
      ]}
    />
  );
}

interface Backup {
  vm: string;
  name: string;
  time: number;
  parent: string;
  size: number;
  error: string;
  is_quiesced: boolean;
  is_foreign: boolean;
}

function remarks(backup: Backup) {
  if (backup.error) return <span class="bad">damaged: {backup.error}</span>;
  const kind = backup.parent ? "incremental" : "full";
  const foreign = backup.is_foreign && "of another VM with this name";
  return [kind, !backup.is_quiesced && "not frozen", foreign].filter(Boolean).join(", ");
}

export function Backups({ vm }: { vm: string }) {
  const restore = (it: Backup) =>
    !it.error && <ActionButton name="restore" target={{ name: it.vm, backup: it.name }} look="link inline" />;
  return (
    <Records<{ backups: Backup[] }, Backup>
      title="Backups"
      words={["vm-backups", `--name=${vm}`]}
      rowsOf={(data) => data.backups}
      name={(it) => it.name}
      ifEmpty={`${vm} has no backups`}
      columns={[
        ["Name", (it) => <b>{it.name}</b>, "wide"],
        ["Taken", (it) => (it.time ? date(it.time) : it.name)],
        ["Kind", remarks],
        ["Size", (it) => size(it.size), "wide"],
        ["Actions", restore, "actions"],
      ]}
    />
  );
}

interface Entry {
  id: string;
  time: number;
  kind: string;
  user: string;
  text: string;
  outcome: string;
  detail: string;
  ended: number;
}

function sentence({ text, outcome, detail, time, ended }: Entry): string {
  const end = ended ? `${outcome} after ${duration(ended - time)}` : outcome;
  return [text, end, detail].filter(Boolean).join(": ");
}

export function History({ vm }: { vm: string }) {
  return (
    <Records<{ entries: Entry[] }, Entry>
      title="History"
      words={["history", `--name=${vm}`, "--since=30d"]}
      rowsOf={(data) => data.entries}
      name={(it) => it.id}
      ifEmpty="Nothing was recorded in the last 30 days"
      columns={[
        ["Time", (it) => date(it.time)],
        ["Event", (it) => it.kind, "wide"],
        ["User", (it) => it.user || "–"],
        ["What happened", sentence],
      ]}
    />
  );
}
