// Runs the command kvmha on the master. The page has no other source of data.

export interface Exit {
  /** null if the command did not start, or was killed. */
  status: number | null;
  reason: string;
}

export interface Process {
  send(data: Uint8Array | string): void;
  endInput(): void;
  resize(rows: number, cols: number): void;
  /** Terminates the process. No handler is called afterwards. */
  stop(): void;
}

// The PATH of Cockpit's bridge may lack /usr/local/bin.
const LAUNCHER = ["/bin/sh", "-c", 'PATH=$PATH:/usr/local/bin; exec kvmha "$@"', "sh"];

/** Uses the channel beneath cockpit.spawn, because that function cannot resize a terminal. */
export function spawn(
  words: string[],
  onData: (data: Uint8Array) => void,
  onExit: (exit: Exit) => void,
  terminal?: { rows: number; cols: number },
): Process {
  const channel = cockpit.channel({
    payload: "stream",
    spawn: [...LAUNCHER, ...words],
    superuser: "try",
    binary: true,
    ...(terminal ? { pty: true, window: terminal, environ: ["TERM=xterm-256color"] } : { err: "message" }),
  });
  let isStopped = false;
  channel.addEventListener("message", (_, data) => isStopped || onData(data));
  channel.addEventListener("close", (_, closed) => isStopped || onExit(exitOf(closed)));
  return {
    send(data) {
      const bytes = typeof data === "string" ? new TextEncoder().encode(data) : data.slice();
      if (channel.valid && bytes.length) channel.send(bytes);
    },
    endInput: () => channel.valid && channel.control({ command: "done" }),
    resize: (rows, cols) => channel.valid && channel.control({ command: "options", window: { rows, cols } }),
    stop() {
      isStopped = true;
      if (channel.valid) channel.close("terminated");
    },
  };
}

function exitOf(closed: CockpitClosed): Exit {
  const status = closed["exit-status"] ?? null;
  const fallback = closed.problem
    ? cockpit.message(closed.problem)
    : `kvmha has ended with ${closed["exit-signal"] ?? `status ${status}`}`;
  return { status, reason: closed.message?.trim() || fallback };
}

export function parsed<T>(text: string): T | undefined {
  try {
    return JSON.parse(text) ?? undefined;
  } catch {
    return undefined;
  }
}

/** Runs a verb with `--json-lines`. A line that is not JSON is added to the exit's reason. */
export function spawnLines<T>(words: string[], onLine: (line: T) => void, onExit: (exit: Exit) => void): Process {
  const decoder = new TextDecoder();
  const strays: string[] = [];
  let rest = "";
  const onData = (data: Uint8Array) => {
    const lines = (rest + decoder.decode(data, { stream: true })).split("\n");
    rest = lines.pop() ?? "";
    for (const text of lines) {
      const line = parsed<T>(text);
      if (typeof line === "object") onLine(line);
      else strays.push(text);
    }
  };
  return spawn([...words, "--json-lines"], onData, ({ status, reason }) =>
    onExit({ status, reason: [...strays, reason].join("\n") }),
  );
}

export type Options = Record<string, string | boolean>;

/** With `--option=value`, no value can be taken for an option. */
export function optionWords(options: Options): string[] {
  return Object.entries(options)
    .filter(([, value]) => value !== false)
    .map(([name, value]) => (value === true ? `--${name}` : `--${name}=${value}`));
}
