/** An installation's own record of its role, which also holds while the bucket does not answer (S10.5). */
import { canonicalJson } from '../../api/core/json.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject, ObjectKey } from '../../kube/object.js';
import { retryOnConflict } from '../../kube/retry-on-conflict.js';

export const JOURNAL_CONFIG_MAP = 'drover-journal';

export interface SiteState {
  /**
   * - `Claimed`: a takeover restores plans and interrupted runs, and nothing starts yet
   * - `Restoring`: runs start, while the takeover restores finished runs
   */
  phase?: 'Standby' | 'Claimed' | 'Restoring' | 'Active';
  /** The claim that it holds, or held last. */
  claim?: string;
  /** The ID of the journal that it belongs to. */
  journal?: string;
  /** Where it found that journal. */
  url?: string;
  /** While `Restoring`: the UIDs of the executions that are whole already. */
  restored?: string[];
  /** The record IDs of what `--allow-partial` has left out. */
  leftOut?: string[];
  /** Identifies the `drover takeover` that may write. */
  owner?: string;
  /** Set by `drover takeover --without-journal`, until the journal's history has been restored. */
  withoutJournal?: TakeoverWithoutJournal;
}

export interface TakeoverWithoutJournal {
  time: string;
  reason: string;
  user?: string | undefined;
  /** The newest claim that the site had seen. */
  after?: string | undefined;
  /** Set once the bucket has the site's claim. */
  isClaimed?: true;
}

export const awaitsLateClaim = ({ withoutJournal }: SiteState): boolean =>
  withoutJournal !== undefined && withoutJournal.isClaimed !== true;

/** Shows that a bridge or a worker is running. */
export interface SitePulse {
  time: string;
  /** Set while the runs that are older than this are held. */
  backSince?: string | undefined;
}

/** What a bridge has observed, for `drover doctor` and `drover takeover`. */
export interface JournalReport {
  time: string;
  /** Its `--journal-…` settings, as text. */
  settings: Record<string, string | undefined>;
  /** Absent on a standby. */
  claim?: string;
  lagSeconds?: number;
  /** How long it last took to list the claim's records. */
  listSeconds?: number;
  newestRecord?: string;
  newestClaim?: string;
  problem?: string;
  /** Why a standby could not write to or delete from the bucket. The command that takes over checks that again. */
  accessProblem?: string;
  /** How many runs wait because the site was off. */
  heldRuns?: number;
}

export interface JournalState {
  site: SiteState;
  report?: JournalReport;
  pulse?: SitePulse | undefined;
  /** The numbers of the two kinds of heartbeat. Each is raised before its record is stored. */
  heartbeats?: number;
  beats?: number;
}

type ConfigMap = KubeObject & { data?: Record<string, string> };
const TYPE = { apiVersion: 'v1', kind: 'ConfigMap' };
const MAX_ATTEMPTS = 10;
const keyOf = (namespace: string): ObjectKey => ({ ...TYPE, namespace, name: JOURNAL_CONFIG_MAP });

export const decodeJournalState = (found: Pick<ConfigMap, 'data'> | undefined): JournalState =>
  JSON.parse(found?.data?.['state.json'] ?? '{"site":{}}') as JournalState;

export const readJournalState = async (kube: KubeClient, namespace: string): Promise<JournalState> =>
  decodeJournalState(await kube.get<ConfigMap>(keyOf(namespace)));

/** @param change is called again after a conflict */
export async function updateJournalState(
  kube: KubeClient,
  namespace: string,
  change: (state: JournalState) => Partial<JournalState>,
  { mayCreate = true }: { mayCreate?: boolean | undefined } = {},
): Promise<JournalState> {
  const readAndWrite = async (): Promise<JournalState> => {
    const found = await kube.get<ConfigMap>(keyOf(namespace));
    const state = decodeJournalState(found);
    if (found === undefined && !mayCreate) return state;
    const next = { ...state, ...change(state) };
    const data = { 'state.json': canonicalJson(next) };
    if (found === undefined)
      await kube.create({ ...TYPE, metadata: { namespace, name: JOURNAL_CONFIG_MAP }, data });
    else await kube.replace({ ...found, ...TYPE, data });
    return next;
  };
  return retryOnConflict(readAndWrite, { tries: MAX_ATTEMPTS, creates: true });
}
