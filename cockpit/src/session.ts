// The data and functions that all views of one cluster share.

import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { Request } from "./jobs/actions";
import type { Cluster, User } from "./model";

export interface Session {
  user: User;
  cluster: Cluster;
  /** `--minion=NAME` if there are several clusters. */
  clusterWords: string[];
  /** Counts this page's finished jobs, so that lists are read again after each. */
  jobsEnded: number;
  openDialog(request: Request): void;
}

export const SessionContext = createContext<Session | null>(null);

export function useSession(): Session {
  const session = useContext(SessionContext);
  if (!session) throw new Error("a view is outside of SessionContext");
  return session;
}
