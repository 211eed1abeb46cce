import { useEffect, useState } from "preact/hooks";
import { parsed, spawn } from "./command";
import { useSession } from "./session";

export interface Answer<Data> {
  data?: Data;
  failure?: string;
}

/** Runs a verb with `--json`: at first, after each job, and when the returned function is called. */
export function useQuery<Data>(words: string[]): [Answer<Data> | undefined, () => void] {
  const { clusterWords, jobsEnded } = useSession();
  const [answer, setAnswer] = useState<Answer<Data> | undefined>(undefined);
  const [attempt, setAttempt] = useState(0);
  const command = JSON.stringify([...words, ...clusterWords, "--json"]);

  // biome-ignore lint/correctness/useExhaustiveDependencies: the counters repeat the command
  useEffect(() => {
    const decoder = new TextDecoder();
    let text = "";
    return spawn(
      JSON.parse(command),
      (data) => {
        text += decoder.decode(data, { stream: true });
      },
      ({ status, reason }) => {
        const data = parsed<Data & { problems?: string[] }>(text);
        const failure = data?.problems?.join("\n") || (status === 0 && data ? "" : reason);
        setAnswer({ data, failure });
      },
    ).stop;
  }, [command, jobsEnded, attempt]);

  const reload = () => {
    setAnswer(undefined);
    setAttempt(attempt + 1);
  };
  return [answer, reload];
}
