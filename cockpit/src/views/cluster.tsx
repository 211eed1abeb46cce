// The cluster at a glance.

import { count } from "../format";
import { ActionButton } from "../jobs/action-button";
import type { Host } from "../model";
import { useSession } from "../session";
import { Card, CellView, Empty, Sign } from "../widgets/basics";
import { Table } from "../widgets/table";

const LEVELS = { "": "success", odd: "warning", bad: "danger" } as const;

function List({ items }: { items: string[] }) {
  if (!items.length) return null;
  return (
    <ul class="lines">
      {items.map((item) => (
        <li key={item}>{item}</li>
      ))}
    </ul>
  );
}

export function Health() {
  const { problems, notes, failover, commands } = useSession().cluster;
  return (
    <div class="columns">
      <Card id="health" title="Health">
        <p class="verdict">
          <Sign level={problems.length ? "danger" : "success"} />
          {problems.length ? count(problems.length, "problem") : "Healthy"}
        </p>
        <List items={problems} />
        {notes.length > 0 && (
          <details>
            <summary>{count(notes.length, "note")}</summary>
            <List items={notes} />
          </details>
        )}
      </Card>
      <Card id="failover" title="Failover">
        <p class="verdict">
          <Sign level={LEVELS[failover.kind]} />
          {failover.text}
        </p>
        <List items={failover.reasons} />
      </Card>
      {commands.length > 0 && (
        <Card id="commands" title="Under way">
          <List items={commands} />
        </Card>
      )}
    </div>
  );
}

function Name({ name, detail }: { name: string; detail: string }) {
  return (
    <>
      <b>{name}</b>
      <small>{detail}</small>
    </>
  );
}

function Maintenance({ host }: { host: Host }) {
  const name = host.in_maintenance ? "end-maintenance" : "maintenance";
  return <ActionButton name={name} target={{ node: host.name }} look="link inline" />;
}

export function Hosts() {
  return (
    <Card id="hosts" title="Hosts">
      <Table
        rows={useSession().cluster.hosts}
        name={(host) => host.name}
        columns={[
          ["Name", ({ name, uptime }) => <Name name={name} detail={uptime.text && `up ${uptime.text}`} />],
          ["State", (host) => <CellView cell={host.state} />],
          ["Memory", (host) => <CellView cell={host.memory} />],
          ["CPUs", (host) => <CellView cell={host.cpus} />, "wide"],
          ["VMs", (host) => <span title={host.vms.join(", ")}>{host.vms.length}</span>, "wide"],
          ["Actions", (host) => <Maintenance host={host} />, "actions"],
        ]}
      />
    </Card>
  );
}

export function Storage() {
  const { storage } = useSession().cluster;
  return (
    <Card id="storage" title="Storage">
      {storage.length ? (
        <Table
          rows={storage}
          name={(it) => it.name}
          columns={[
            ["Name", (it) => <Name name={it.name} detail={it.type} />],
            ["Space", (it) => <CellView cell={it.space} />],
            ["Hosts", (it) => <CellView cell={it.hosts} />],
          ]}
        />
      ) : (
        <Empty title="No shared storage" />
      )}
    </Card>
  );
}
