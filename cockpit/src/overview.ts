// Follows the state of the cluster while the page is visible.

import { useEffect, useState } from "preact/hooks";
import { optionWords, type Process, spawnLines } from "./command";
import type { Overview } from "./model";
import { useCockpitEvent } from "./place";

export interface Feed {
  line?: Overview;
  /** When the cluster was in this state, in seconds by the browser's clock. */
  time?: number;
  /** Why the command has ended. */
  failure?: string;
  isRefused?: boolean;
}

const FIRST_PAUSE = 1000;
const LONGEST_PAUSE = 30_000;

/** Returns the feed, and a function that restarts it at once. */
export function useOverview(minion: string): [Feed, () => void] {
  const [feed, setFeed] = useState<Feed>({});
  const [attempt, setAttempt] = useState(0);
  useCockpitEvent("visibilitychange");
  const isHidden = cockpit.hidden;

  // biome-ignore lint/correctness/useExhaustiveDependencies: a new attempt restarts the command
  useEffect(() => {
    if (isHidden) return;
    let process: Process;
    let timer: number | undefined;
    let pause = FIRST_PAUSE;
    const start = () => {
      const begun = Date.now();
      let hasLine = false;
      process = spawnLines<Overview>(
        ["overview", ...optionWords({ minion: minion || false })],
        (line) => {
          hasLine = true;
          setFeed({ line, time: Date.now() / 1000 - line.age });
        },
        ({ status, reason }) => {
          const isRefused = status === 1 && !hasLine;
          setFeed((last) => ({ ...(isRefused ? {} : last), failure: reason, isRefused }));
          if (Date.now() - begun > LONGEST_PAUSE) pause = FIRST_PAUSE;
          timer = setTimeout(start, pause);
          pause = Math.min(2 * pause, LONGEST_PAUSE);
        },
      );
    };
    start();
    return () => {
      clearTimeout(timer);
      process.stop();
    };
  }, [minion, isHidden, attempt]);

  const retry = () => {
    setFeed(({ line, time }) => ({ line, time }));
    setAttempt(attempt + 1);
  };
  return [feed, retry];
}
