// The cluster's name, the user, and the age of the data.

import { useEffect, useState } from "preact/hooks";
import { ago } from "../format";
import type { Overview } from "../model";
import type { Feed } from "../overview";
import { href, option } from "../place";
import { Alert } from "../widgets/basics";
import { Select } from "../widgets/inputs";

/** In seconds: three of the command's updates are missing. */
const STALE_AFTER = 45;
/** The banner moves the page, so a slow cluster must not bring it up at each update. */
const BANNER_AFTER = 120;

export function Header({ feed, line }: { feed: Feed; line: Overview }) {
  const [, render] = useState({});
  useEffect(() => {
    const timer = setInterval(() => render({}), 1000);
    return () => clearInterval(timer);
  }, []);

  const time = line.state ? feed.time : undefined;
  const failure = feed.failure || line.error;
  const isOlder = (seconds: number) => time !== undefined && (failure || Date.now() / 1000 - time > seconds);
  const clusters = Object.entries(line.clusters);
  const chosen = clusters.find(([, minion]) => minion === option("minion")) ?? clusters[0];
  return (
    <>
      <header class="bar">
        <h1 tabIndex={-1}>
          <a href={href([])}>Cluster {line.state?.cluster ?? chosen?.[0]}</a>
        </h1>
        {clusters.length > 1 && (
          <Select
            id="cluster"
            aria-label="Cluster"
            value={chosen?.[1] ?? ""}
            choices={clusters.map(([name, minion]) => [minion, name])}
            onValue={(minion) => cockpit.location.go([], { minion })}
          />
        )}
        <small id="user" class="wide">
          {line.user.name} ({line.user.role})
        </small>
        {time !== undefined && (
          <small id="age" class={isOlder(STALE_AFTER) ? "odd" : ""}>
            Updated {ago(time)}
          </small>
        )}
      </header>
      {isOlder(BANNER_AFTER) && (
        <div id="stale">
          <Alert level="warning" title="This is the last known state">
            {failure || "Waiting for the cluster's answer."}
          </Alert>
        </div>
      )}
    </>
  );
}
