// The interface of both consoles. Their libraries are loaded only when one is opened.

export interface Status {
  state: "connecting" | "connected" | "closed";
  reason?: string;
}

export interface Connection {
  close(): void;
  focus(): void;
  sendCtrlAltDel?(): void;
}

/** `words` are the arguments of kvmha that name the console's VM. */
export type Connect = (element: HTMLElement, words: string[], onStatus: (status: Status) => void) => Connection;
