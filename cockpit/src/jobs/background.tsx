import { Alert, Button } from "../widgets/basics";
import type { Job } from "./job";
import { OUTCOMES } from "./report";

export interface LeftJob {
  title: string;
  job: Job;
}

/** A job whose dialog was closed, so that its result is not missed. */
export function BackgroundJob({ title, job, onDismiss }: LeftJob & { onDismiss(): void }) {
  const { level, title: state } = job.outcome
    ? OUTCOMES[job.outcome.kind]
    : ({ level: "info", title: job.preview ? "Running" : "Planning; it ends if it has a question" } as const);
  const dismiss = (
    <Button look="link small" onClick={onDismiss}>
      Dismiss
    </Button>
  );
  return (
    <div class="background-job" data-outcome={job.outcome?.kind}>
      <Alert level={level} title={`${title}: ${state.toLowerCase()}`} action={dismiss}>
        <pre>{job.outcome?.text.trimEnd() ?? job.progress.at(-1)}</pre>
      </Alert>
    </div>
  );
}
