import { useLayoutEffect, useRef } from "preact/hooks";
import { Alert, Busy } from "../widgets/basics";
import type { Job, Outcome } from "./job";

export const OUTCOMES = {
  done: { level: "success", title: "Done" },
  failed: { level: "danger", title: "Not done" },
  lost: { level: "warning", title: "Contact was lost; the history shows how the job ended" },
} as const;

function Result({ outcome, isTest }: { outcome: Outcome; isTest: boolean }) {
  const preview = { level: "info", title: "Preview; nothing was changed" } as const;
  const refusal = { level: "danger", title: "This would not work" } as const;
  const ofTest = outcome.kind === "done" ? preview : refusal;
  return (
    <div id="result" data-outcome={outcome.kind}>
      <Alert {...(isTest ? ofTest : OUTCOMES[outcome.kind])}>
        <pre>{outcome.text.trimEnd()}</pre>
      </Alert>
    </div>
  );
}

/** Shows the job's output so far, and scrolls to its newest part. */
export function Report({ job }: { job: Job }) {
  const { preview, progress, question, outcome, isTest } = job;
  const report = useRef<HTMLDivElement>(null);
  // biome-ignore lint/correctness/useExhaustiveDependencies: only new output scrolls
  useLayoutEffect(() => {
    if (!question) report.current?.lastElementChild?.scrollIntoView({ block: "nearest" });
  }, [question, outcome, progress.length]);
  return (
    <div class="stack" ref={report}>
      {preview && !isTest && (
        <section id="preview">
          <h3>Plan</h3>
          <pre>{preview.trimEnd()}</pre>
        </section>
      )}
      {progress.length > 0 && !question && !isTest && (
        <details id="progress" open={!outcome}>
          <summary>Progress</summary>
          <pre role="log">{progress.join("\n")}</pre>
        </details>
      )}
      {outcome && <Result outcome={outcome} isTest={isTest} />}
      {!outcome && !question && (
        <Busy>{preview && !isTest ? "Working. The job goes on if you close this." : "Planning"}</Busy>
      )}
    </div>
  );
}
