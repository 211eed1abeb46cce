// The one dialog of all jobs: form, preview, question, progress and result.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { optionWords } from "../command";
import { useSession } from "../session";
import { Button } from "../widgets/basics";
import { TextInput } from "../widgets/inputs";
import { type Request, titleOf } from "./actions";
import { FormField, givenOptions, initialValues } from "./form";
import { Job } from "./job";
import { Report } from "./report";

interface Props {
  request: Request;
  onJobEnded(): void;
  /** `job` is given if it is still running. */
  onClosed(job?: Job): void;
}

export function JobDialog({ request, onJobEnded, onClosed }: Props) {
  const { action, target } = request;
  const { cluster, clusterWords } = useSession();
  const [fields] = useState(() => action.fields?.(cluster, cluster.vms[target.name ?? ""]) ?? []);
  const [values, setValues] = useState(() => initialValues(fields));
  const [typed, setTyped] = useState("");
  const [, render] = useState({});

  const begin = (isTest: boolean) => {
    const options = { ...target, ...action.options, ...givenOptions(fields, values) };
    const begun = new Job([action.verb, ...optionWords(options), ...clusterWords], isTest, () => {
      render({});
      if (begun.outcome && !isTest) onJobEnded();
    });
    return begun;
  };
  const [job, setJob] = useState(() =>
    !fields.length || action.opensWithPreview ? begin(fields.length > 0) : undefined,
  );
  const replaceJob = (next?: Job) => {
    job?.leave();
    setTyped("");
    setJob(next);
  };

  const hasForm = !job || job.isTest;
  const question = job?.question;
  const step = hasForm ? "form" : question ? "question" : job.outcome ? "result" : "progress";
  const mustType = question?.must_type ?? "";

  const dialog = useRef<HTMLDialogElement>(null);
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  // Never on Proceed: the key that has opened the dialog must not answer its question too.
  // biome-ignore lint/correctness/useExhaustiveDependencies: each step has other controls
  useLayoutEffect(() => form.current?.querySelector<HTMLElement>("input, select, #close")?.focus(), [step]);

  const submit = (event: Event) => {
    event.preventDefault();
    if (hasForm) replaceJob(begin(false));
    else if (question) job.answer(mustType ? typed : "y");
  };
  const closed = () => {
    job?.leave();
    onClosed(step === "progress" ? job : undefined);
  };

  return (
    <dialog ref={dialog} aria-labelledby="job-title" data-step={step} onClose={closed}>
      <form ref={form} onSubmit={submit}>
        <h2 id="job-title">{titleOf(request)}</h2>
        <div class="stack scrolls">
          {hasForm &&
            fields.map((field) => (
              <FormField
                key={field.option}
                field={field}
                value={values[field.option]}
                onValue={(value) => {
                  setValues((last) => ({ ...last, [field.option]: value }));
                  replaceJob();
                }}
              />
            ))}
          {job && <Report job={job} />}
        </div>
        {mustType && (
          <div class="field">
            <label for="answer">To proceed, type {mustType}</label>
            <TextInput id="answer" value={typed} onValue={setTyped} />
          </div>
        )}
        <footer class="bar">
          {hasForm && (
            <>
              <Button id="submit" type="submit" look="primary">
                {action.label}
              </Button>
              <Button id="test" onClick={() => form.current?.reportValidity() && replaceJob(begin(true))}>
                Preview
              </Button>
            </>
          )}
          {question && (
            <Button
              id="proceed"
              type="submit"
              look={mustType || action.isDangerous ? "danger" : "primary"}
              disabled={typed.trim() !== mustType}
            >
              Proceed
            </Button>
          )}
          {step === "result" && job?.outcome?.kind === "failed" && fields.length > 0 && (
            <Button id="back" onClick={() => replaceJob()}>
              Back to the form
            </Button>
          )}
          <Button
            key="close"
            id="close"
            look={step === "result" ? "primary" : "link"}
            onClick={() => dialog.current?.close()}
          >
            {hasForm || question ? "Cancel" : "Close"}
          </Button>
        </footer>
      </form>
    </dialog>
  );
}
