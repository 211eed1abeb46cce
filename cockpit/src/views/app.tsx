import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { optionWords } from "../command";
import { type Request, titleOf } from "../jobs/actions";
import { BackgroundJob, type LeftJob } from "../jobs/background";
import { JobDialog } from "../jobs/dialog";
import type { Job } from "../jobs/job";
import type { Cluster, Overview } from "../model";
import { useOverview } from "../overview";
import { option, useCockpitEvent } from "../place";
import { SessionContext } from "../session";
import { Busy, Button, Empty } from "../widgets/basics";
import { Health, Hosts, Storage } from "./cluster";
import { Header } from "./header";
import { VmPage } from "./vm";
import { VmList } from "./vm-list";

export function App() {
  useCockpitEvent("locationchanged");
  return <ClusterPage key={option("minion")} minion={option("minion")} />;
}

function ClusterPage({ minion }: { minion: string }) {
  const [feed, retry] = useOverview(minion);
  const { line } = feed;
  const failure = feed.failure || line?.error;
  return (
    <main class="stack">
      {line && <Header feed={feed} line={line} />}
      {line?.state && <Views line={line} cluster={line.state} />}
      {!line?.state && !failure && <Busy>Reading the state of the cluster</Busy>}
      {!line?.state && failure && (
        <Empty title={feed.isRefused ? "No access to the cluster" : "The cluster cannot be shown"}>
          <p id="failure" class="lines" role="alert">
            {failure}
          </p>
          <Button onClick={retry}>Try again</Button>
        </Empty>
      )}
    </main>
  );
}

function Views({ line, cluster }: { line: Overview; cluster: Cluster }) {
  const [request, openDialog] = useState<Request | undefined>(undefined);
  const [jobsEnded, setJobsEnded] = useState(0);
  const [leftJobs, setLeftJobs] = useState<LeftJob[]>([]);
  const onJobEnded = () => setJobsEnded((count) => count + 1);
  const onClosed = (job?: Job) => {
    openDialog(undefined);
    if (!job || !request) return;
    job.onChange = () => (job.outcome ? onJobEnded() : setLeftJobs((all) => [...all]));
    setLeftJobs([...leftJobs, { title: titleOf(request), job }]);
  };

  const [section, name, tab = ""] = cockpit.location.path;
  const vm = section === "vms" ? name : undefined;
  useFocusOnNewPage(vm);

  const hasSeveral = Object.keys(line.clusters).length > 1;
  const minion = hasSeveral && (line.clusters[cluster.cluster] ?? option("minion"));
  const clusterWords = optionWords({ minion });
  return (
    <SessionContext.Provider value={{ user: line.user, cluster, clusterWords, jobsEnded, openDialog }}>
      {leftJobs.map((left) => (
        <BackgroundJob key={left} {...left} onDismiss={() => setLeftJobs(leftJobs.filter((it) => it !== left))} />
      ))}
      {vm ? (
        <VmPage key={vm} name={vm} tab={tab} />
      ) : (
        <>
          <Health />
          <div class="columns">
            <Hosts />
            <Storage />
          </div>
          <VmList />
        </>
      )}
      {request && <JobDialog request={request} onJobEnded={onJobEnded} onClosed={onClosed} />}
    </SessionContext.Provider>
  );
}

/** The link that had the focus is gone, so a keyboard continues at the heading. */
function useFocusOnNewPage(vm: string | undefined): void {
  const shown = useRef(vm);
  useLayoutEffect(() => {
    if (shown.current === vm) return;
    shown.current = vm;
    scrollTo(0, 0);
    document.querySelector<HTMLElement>(vm ? "#vm-name" : "h1")?.focus({ preventScroll: true });
  }, [vm]);
}
