// Small parts with PatternFly's markup.

import type { ButtonHTMLAttributes, ComponentChildren } from "preact";
import type { Cell } from "../model";

type Parent<Props = unknown> = Props & { children?: ComponentChildren };

type ButtonProps = ButtonHTMLAttributes & {
  /** PatternFly's modifiers, such as "link small". */
  look?: string;
};

export function Button({ look = "secondary", children, ...rest }: ButtonProps) {
  const modifiers = look.split(" ").map((it) => `pf-m-${it}`);
  return (
    <button type="button" class={`pf-v6-c-button ${modifiers.join(" ")}`} {...rest}>
      <span class="pf-v6-c-button__text">{children}</span>
    </button>
  );
}

export function Label({ color = "grey", children }: Parent<{ color?: string }>) {
  return (
    <span class={`pf-v6-c-label pf-m-filled pf-m-${color}`}>
      <span class="pf-v6-c-label__content">
        <span class="pf-v6-c-label__text">{children}</span>
      </span>
    </span>
  );
}

const STATE_COLORS: Record<string, string> = {
  running: "green",
  stopped: "grey",
  undeployed: "grey",
  paused: "yellow",
  unknown: "yellow",
  down: "red",
};

export function VmState({ state }: { state: string }) {
  return <Label color={STATE_COLORS[state] ?? "blue"}>{state}</Label>;
}

type Level = "success" | "info" | "warning" | "danger";
const SIGNS = { success: "✓", info: "i", warning: "!", danger: "!" };

export function Sign({ level }: { level: Level }) {
  return (
    <span class={`sign ${level}`} aria-hidden="true">
      {SIGNS[level]}
    </span>
  );
}

export function Alert(props: Parent<{ level: Level; title: string; action?: ComponentChildren }>) {
  const role = props.level === "danger" ? "alert" : "status";
  return (
    <div class={`pf-v6-c-alert pf-m-inline pf-m-${props.level}`} role={role}>
      <div class="pf-v6-c-alert__icon">
        <Sign level={props.level} />
      </div>
      <p class="pf-v6-c-alert__title">{props.title}</p>
      {props.action && <div class="pf-v6-c-alert__action">{props.action}</div>}
      {props.children && <div class="pf-v6-c-alert__description lines">{props.children}</div>}
    </div>
  );
}

export function Card(props: Parent<{ id: string; title: string; tools?: ComponentChildren }>) {
  return (
    <section class="pf-v6-c-card" id={props.id} aria-label={props.title}>
      <header class="bar">
        <h2>{props.title}</h2>
        {props.tools}
      </header>
      {props.children}
    </section>
  );
}

export function Busy({ children }: Parent) {
  return (
    <p class="busy" role="status">
      {children}
    </p>
  );
}

export function Empty({ title, children }: Parent<{ title: string }>) {
  return (
    <div class="empty">
      <h3>{title}</h3>
      {children}
    </div>
  );
}

export function CellView({ cell }: { cell: Cell }) {
  return (
    <span class={cell.kind}>
      {cell.text}
      {cell.share !== null && (
        <span class="meter" aria-hidden="true">
          <span style={{ width: `${Math.min(cell.share, 1) * 100}%` }} />
        </span>
      )}
    </span>
  );
}

export function Facts({ facts }: { facts: [string, ComponentChildren][] }) {
  return (
    <dl>
      {facts.map(([label, value]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{value || "–"}</dd>
        </div>
      ))}
    </dl>
  );
}
