import type { ReactNode } from 'react';
import type { Problem } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { selectNamespace, useNamespace, useSession } from '../state/session.js';
import { Notice } from '../ui/states.js';
import type { CombinedRows } from './use-rows.js';

/** Shows the API server's message, which names the missing permission, and offers a namespace instead of all. */
export function ListRefusal({ problem, lead }: { problem: Problem; lead?: string }): ReactNode {
  const t = useText();
  const { defaultNamespace } = useSession();
  const offersNamespace = useNamespace() === undefined && problem.reason === 'Forbidden';
  return (
    <Notice tone="warning">
      {lead !== undefined && <strong>{lead}</strong>}
      <p>{t.problem(problem)}</p>
      {offersNamespace && (
        <p>
          {t.chooseNamespace}{' '}
          {defaultNamespace !== undefined && (
            <button type="button" className="link" onClick={() => selectNamespace(defaultNamespace)}>
              {t.showNamespace(defaultNamespace)}
            </button>
          )}
        </p>
      )}
    </Notice>
  );
}

export function IncompleteNotice({ refused }: Pick<CombinedRows, 'refused'>): ReactNode {
  const t = useText();
  const [first] = refused;
  return (
    first && (
      <ListRefusal
        problem={first.problem}
        lead={t.incomplete(refused.map(({ kind }) => t.kindTitle(kind.kind)).join(', '))}
      />
    )
  );
}
