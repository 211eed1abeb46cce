// One run of a verb, with its preview, question, progress and result.

import { type Process, spawnLines } from "../command";

interface Line {
  progress?: string;
  preview?: string;
  question?: { must_type: string };
  result?: string;
  status?: number;
}

export interface Outcome {
  text: string;
  /** "lost": the command has ended without a result, and its job may still run. */
  kind: "done" | "failed" | "lost";
}

export class Job {
  preview = "";
  progress: string[] = [];
  question?: { must_type: string };
  outcome?: Outcome;
  private readonly process: Process;

  constructor(
    words: string[],
    readonly isTest: boolean,
    public onChange: () => void,
  ) {
    this.process = spawnLines<Line>(
      isTest ? [...words, "--test"] : words,
      (line) => this.read(line),
      ({ status, reason }) => {
        if (!this.outcome) this.end({ text: reason, kind: status === null ? "lost" : "failed" });
      },
    );
  }

  answer(text: string): void {
    this.question = undefined;
    this.process.send(`${text}\n`);
    this.onChange();
  }

  /** The job goes on, but the answer to any question is no. */
  leave(): void {
    if (this.isTest) this.process.stop();
    else this.process.endInput();
  }

  private read(line: Line): void {
    if (line.result !== undefined) {
      this.end({ text: line.result, kind: line.status ? "failed" : "done" });
      return;
    }
    if (line.progress !== undefined) this.progress.push(line.progress);
    this.preview = line.preview ?? this.preview;
    this.question = line.question ?? this.question;
    this.onChange();
  }

  private end(outcome: Outcome): void {
    this.question = undefined;
    this.outcome = outcome;
    this.onChange();
  }
}
