/** The lock format of the engines: the body of LOCK and UNLOCK, and of the response that rejects a lock. */
import { z } from 'zod';
import { parseJson } from '../../../../api/core/json.js';
import type { WorkspaceRow } from '../../store/rows.js';

export interface LockInfo {
  ID: string;
  Operation: string;
  Info: string;
  Who: string;
  Version: string;
  Created: string;
  Path: string;
}

/** The body of LOCK and UNLOCK. Only the ID affects the outcome. */
export const lockBody = z.looseObject({ ID: z.string().min(1).max(200) });

/** Describes the holder of a workspace in the format that an engine shows to its user. */
export function describeLockHolder({ held, locked }: Pick<WorkspaceRow, 'held' | 'locked'>): LockInfo {
  if (held === undefined) {
    return info({
      Operation: 'locked',
      Info: locked?.reason ?? '',
      Who: 'a user, through spec.locked',
      Created: locked?.since ?? '',
    });
  }
  switch (held.kind) {
    case 'user': {
      const clientInfo = lockBody.safeParse(parseJson(held.info)).data ?? {};
      return info({ ...clientInfo, ID: held.holder, Who: held.user, Created: held.since });
    }
    case 'run':
      return info({ ID: held.holder, Operation: 'run', Who: `run ${held.holder}`, Created: held.since });
    case 'recovery':
      return info({
        ID: held.holder,
        Operation: 'recovery',
        Info: held.reason,
        Who: `recovery of run ${held.holder}`,
        Created: held.since,
      });
  }
}

const info = (known: Partial<LockInfo>): LockInfo => ({
  ID: '',
  Operation: '',
  Info: '',
  Who: '',
  Version: '',
  Created: '',
  Path: '',
  ...known,
});
