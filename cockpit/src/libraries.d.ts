// The parts of cockpit.js and noVNC that the page uses. Neither comes with types.

interface CockpitClosed {
  problem?: string;
  message?: string;
  "exit-status"?: number;
  "exit-signal"?: string;
}

interface CockpitChannel {
  valid: boolean;
  send(data: Uint8Array): void;
  control(message: { command: string; [option: string]: unknown }): void;
  close(problem: string): void;
  addEventListener(type: "message", handler: (event: Event, data: Uint8Array) => void): void;
  addEventListener(type: "close", handler: (event: Event, closed: CockpitClosed) => void): void;
}

declare const cockpit: {
  hidden: boolean;
  location: {
    path: string[];
    options: Record<string, string | string[] | undefined>;
    encode(path: string[], options: Record<string, string>): string;
    go(path: string[], options: Record<string, string>): void;
    replace(path: string[], options: Record<string, string>): void;
  };
  channel(options: Record<string, unknown>): CockpitChannel;
  message(problem: string): string;
  addEventListener(type: string, handler: () => void): void;
  removeEventListener(type: string, handler: () => void): void;
};

declare module "@novnc/novnc" {
  export default class RFB extends EventTarget {
    constructor(target: HTMLElement, channel: object);
    background: string;
    scaleViewport: boolean;
    disconnect(): void;
    focus(): void;
    sendCtrlAltDel(): void;
  }
}
