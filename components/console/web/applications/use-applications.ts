import { useMemo } from 'react';
import { consolePath } from '../../../../api/core/console-path.js';
import { GROUP } from '../../../../api/core/group.js';
import type { ApplicationSummary } from '../../../../api/plan/application/sites.js';
import type { ApplicationsState } from '../../protocol.js';
import { listTopic } from '../lists/use-rows.js';
import { useLiveTopics, type Live } from '../state/live.js';
import { useSession } from '../state/session.js';

export const APPLICATIONS = { group: GROUP, plural: 'drapplications' } as const;

export const applicationPath = ({ namespace, name }: { namespace: string; name: string }): string =>
  consolePath({ ...APPLICATIONS, namespace, name });

/** The page of the moves away from a site. */
export const groupPath = (site: string): string => `/moves/${encodeURIComponent(site)}`;

/** Those of one namespace, or of all. `live` is undefined if the kind is not installed. */
export function useApplications(namespace: string | undefined): {
  live: Live<ApplicationsState> | undefined;
  all: ApplicationSummary[];
} {
  const [live] = useLiveTopics<'applications'>(
    useSession()
      .kinds.filter(({ group, plural }) => group === APPLICATIONS.group && plural === APPLICATIONS.plural)
      .map((kind) => ({ ...listTopic(kind, namespace), type: 'applications' })),
  );
  const rows = live?.status === 'ready' ? live.state.rows : undefined;
  return { live, all: useMemo(() => Object.values(rows ?? {}), [rows]) };
}
