import { useEffect, useRef, useState } from "preact/hooks";
import { useSession } from "../session";
import { Busy, Button, Card, Empty, Label } from "../widgets/basics";
import type { Connection, Status } from "./connection";

const KINDS = {
  screen: { title: "Screen", load: () => import("./screen") },
  serial: { title: "Serial console", load: () => import("./serial") },
};
type Kind = keyof typeof KINDS;

const COLORS = { connecting: "blue", connected: "green", closed: "grey" };

/** Opens nothing unasked: the history records each opening, and it may end another user's. */
export function Consoles({ vm }: { vm: string }) {
  const [kind, setKind] = useState<Kind | undefined>(undefined);
  const [attempt, setAttempt] = useState(0);
  if (kind) {
    const handlers = { onClose: () => setKind(undefined), onReopen: () => setAttempt(attempt + 1) };
    return <Console key={attempt} vm={vm} kind={kind} {...handlers} />;
  }
  return (
    <section class="pf-v6-c-card">
      <Empty title={`The consoles of ${vm}`}>
        <p>The history records who opens a console. If someone else has the serial console open, you take it over.</p>
        <div class="bar">
          <Button id="open-screen" look="primary" onClick={() => setKind("screen")}>
            Open screen
          </Button>
          <Button id="open-serial" onClick={() => setKind("serial")}>
            Open serial console
          </Button>
        </div>
      </Empty>
    </section>
  );
}

interface Props {
  vm: string;
  kind: Kind;
  onClose(): void;
  onReopen(): void;
}

function Console({ vm, kind, onClose, onReopen }: Props) {
  const [words] = useState(["console", vm, ...useSession().clusterWords]);
  const [{ state, reason }, setStatus] = useState<Status>({ state: "connecting" });
  const frame = useRef<HTMLDivElement>(null);
  const display = useRef<HTMLDivElement>(null);
  const connection = useRef<Connection | undefined>(undefined);

  useEffect(() => {
    let isWanted = true;
    KINDS[kind]
      .load()
      .then(({ connect }) => {
        if (!isWanted || !display.current) return;
        connection.current = connect(display.current, words, setStatus);
        frame.current?.scrollIntoView({ block: "nearest" });
      })
      .catch((error) => setStatus({ state: "closed", reason: `${error}. Reload the page.` }));
    return () => {
      isWanted = false;
      connection.current?.close();
    };
  }, [kind, words]);

  const thenFocus = (act: () => unknown) => async () => {
    await act();
    connection.current?.focus();
  };
  const toggleFullScreen = () =>
    document.fullscreenElement ? document.exitFullscreen() : frame.current?.requestFullscreen();
  // The guest gets all keys, Tab too, so the keyboard needs a way out.
  const leaveOnShiftEscape = (event: KeyboardEvent) => {
    if (event.key !== "Escape" || !event.shiftKey) return;
    event.preventDefault();
    event.stopPropagation();
    document.getElementById("close-console")?.focus();
  };

  const tools = (
    <>
      <Label color={COLORS[state]}>{state}</Label>
      <small class="wide">Shift+Esc releases the keyboard</small>
      {state === "closed" && (
        <Button id="reopen" look="primary small" onClick={onReopen}>
          Open again
        </Button>
      )}
      {kind === "screen" && (
        <Button
          id="ctrl-alt-del"
          look="secondary small"
          disabled={state !== "connected"}
          onClick={thenFocus(() => connection.current?.sendCtrlAltDel?.())}
        >
          Ctrl+Alt+Del
        </Button>
      )}
      <Button id="full-screen" look="secondary small" onClick={thenFocus(toggleFullScreen)}>
        Full screen
      </Button>
      <Button id="close-console" look="secondary small" onClick={onClose}>
        Close
      </Button>
    </>
  );
  return (
    <div ref={frame} class="console" data-state={state}>
      <Card id={kind} title={KINDS[kind].title} tools={tools}>
        <div class="glass">
          <div ref={display} class="display" onKeyDownCapture={leaveOnShiftEscape} />
          <div class="message lines">
            {state === "connecting" && <Busy>{reason ?? "Connecting"}</Busy>}
            {state === "closed" && reason && <p role="alert">{reason}</p>}
          </div>
        </div>
      </Card>
    </div>
  );
}
