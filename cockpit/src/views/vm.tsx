// The page of one VM.

import { Consoles } from "../consoles/consoles";
import { ago, size } from "../format";
import { ActionButton } from "../jobs/action-button";
import type { ActionName } from "../jobs/actions";
import { mayUse, type Vm } from "../model";
import { href } from "../place";
import { useSession } from "../session";
import { Alert, Card, Empty, Facts, VmState } from "../widgets/basics";
import { diskUse, isOff, Tags } from "./vm-list";
import { Backups, History, Snapshots } from "./vm-records";

function actionsFor(vm: Vm): ActionName[] {
  if (vm.state === "undeployed") return ["start", "delete"];
  const always: ActionName[] = ["snapshot", "backup", "cd", "change", "clone"];
  if (vm.state === "stopped") return ["start", ...always, "delete"];
  if (isOff(vm)) return ["start", "stop", ...always, "delete"];
  const resume: ActionName[] = vm.state === "paused" ? ["start"] : [];
  return [...resume, "stop", "restart", "move", ...always, "power-off", "delete"];
}

function Details({ vm }: { vm: Vm }) {
  return (
    <div class="columns">
      <Card id="details" title="Configuration">
        <Facts
          facts={[
            ["Memory", size(vm.memory)],
            ["CPUs", vm.vcpus],
            ["Networks", vm.bridges.join(", ")],
            ["Addresses", vm.addresses.join(", ")],
            ["Tier", vm.tier],
            ["Tags", vm.tags.length > 0 && <Tags key="tags" tags={vm.tags} />],
          ]}
        />
      </Card>
      <Card id="use" title="Use">
        {vm.use.length ? <Facts facts={vm.use} /> : <Empty title="No measurements" />}
      </Card>
      <Card id="disks" title="Disks">
        <Facts
          facts={[
            ...vm.disks.map((disk): [string, string] => [disk.name, size(disk.size)]),
            ["In use", diskUse(vm)],
            ["Last backup", vm.last_backup && ago(vm.last_backup)],
          ]}
        />
      </Card>
    </div>
  );
}

export function VmPage({ name, tab }: { name: string; tab: string }) {
  const { cluster, user } = useSession();
  const vm = Object.hasOwn(cluster.vms, name) ? cluster.vms[name] : undefined;
  const exists = vm && vm.state !== "undeployed";
  // The backups and the history of a deleted VM remain.
  const tabs = Object.entries({
    Details: vm && <Details vm={vm} />,
    Console: exists && mayUse(user, "console", name) && <Consoles vm={name} />,
    Snapshots: exists && mayUse(user, "snapshots") && <Snapshots vm={name} />,
    Backups: mayUse(user, "vm-backups") && <Backups vm={name} />,
    History: mayUse(user, "history") && <History vm={name} />,
  })
    .filter(([, view]) => view)
    .map(([label, view]) => ({ id: label.toLowerCase(), label, view }));
  const current = tabs.find((it) => it.id === tab) ?? tabs[0];
  return (
    <>
      <div id="vm" class="bar">
        <a href={href([])}>All VMs</a>
        <span aria-hidden="true">›</span>
        <h2 id="vm-name" tabIndex={-1}>
          {name}
        </h2>
        {vm && <VmState state={vm.state} />}
        {vm && vm.hosts.length > 0 && <span>on {vm.hosts.join(", ")}</span>}
        <small class="lines">{vm?.description}</small>
      </div>
      {!vm && <Alert level="info" title={`The cluster has no VM ${name}`} />}
      {vm && vm.unknown.length > 0 && (
        <Alert level="warning" title="Some facts are unknown">
          {vm.unknown.join("\n")}
        </Alert>
      )}
      <div id="actions" class="bar">
        {vm &&
          actionsFor(vm).map((it) => (
            <ActionButton
              key={it}
              name={it}
              target={{ name }}
              look={it === "start" ? "primary small" : "secondary small"}
            />
          ))}
      </div>
      <nav class="pf-v6-c-tabs" aria-label={`Views of ${name}`}>
        <ul class="pf-v6-c-tabs__list">
          {tabs.map((it) => (
            <li key={it.id} class={`pf-v6-c-tabs__item ${it === current ? "pf-m-current" : ""}`}>
              <a
                id={`tab-${it.id}`}
                class="pf-v6-c-tabs__link"
                href={href(["vms", name, it.id])}
                aria-current={it === current && "page"}
              >
                <span class="pf-v6-c-tabs__item-text">{it.label}</span>
              </a>
            </li>
          ))}
        </ul>
      </nav>
      {current?.view}
    </>
  );
}
