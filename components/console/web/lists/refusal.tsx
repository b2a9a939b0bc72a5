/** What a page shows in place of a list that the user may not read. */
import { useEffect, useState, type ReactNode } from 'react';
import type { ConsoleKind, NamespaceAccess, Problem } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { getJson } from '../state/api.js';
import { selectNamespace, useNamespace } from '../state/namespace.js';
import { createStore, useStore } from '../state/store.js';
import { Card } from '../ui/layout.js';
import { Loading, Notice } from '../ui/states.js';
import type { CombinedRows } from './use-rows.js';

const found = createStore<readonly string[]>([]);
/** The namespaces in which a user without access to all of them may work, once a page has asked. */
export const useOwnNamespaces = (): readonly string[] => useStore(found);

/** Moves a user who may not list across namespaces into one of their own, or else shows why a list is missing. */
export function ListRefusal({ problem }: { problem: Problem }): ReactNode {
  const t = useText();
  const namespace = useNamespace();
  const isForbidden = problem.reason === 'Forbidden';
  const [access, setAccess] = useState<NamespaceAccess>();
  useEffect(() => {
    if (!isForbidden) return;
    void getJson<NamespaceAccess>('/api/namespaces').then((reply) => {
      const value = reply.ok ? reply.value : { hasAll: false, namespaces: [] };
      found.set(value.namespaces);
      setAccess(value);
    });
  }, [isForbidden]);
  const first = namespace === undefined ? access?.namespaces[0] : undefined;
  useEffect(() => {
    if (first !== undefined) selectNamespace(first);
  }, [first]);
  if (isForbidden && (access === undefined || first !== undefined)) return <Loading />;
  if (isForbidden && namespace === undefined && access?.hasAll === false) return <NamespaceQuestion />;
  return (
    <Notice tone="warning">
      <p>{t.problem(problem)}</p>
      <p className="urls">
        {access?.namespaces
          .filter((name) => name !== namespace)
          .map((name) => (
            <button key={name} type="button" className="link" onClick={() => selectNamespace(name)}>
              {t.showNamespace(name)}
            </button>
          ))}
      </p>
    </Notice>
  );
}

function NamespaceQuestion(): ReactNode {
  const t = useText();
  const [name, setName] = useState('');
  return (
    <Card title={t.whichNamespace}>
      <form
        className="padded fields narrow"
        onSubmit={(event) => {
          event.preventDefault();
          selectNamespace(name.trim());
        }}
      >
        <p>{t.chooseNamespace}</p>
        <div className="pair">
          <input
            aria-label={t.whichNamespace}
            value={name}
            autoCapitalize="none"
            onChange={({ target }) => setName(target.value)}
          />
          <button type="submit" className="primary">
            {t.open}
          </button>
        </div>
      </form>
    </Card>
  );
}

/** Renders a page of several lists, unless none could be read, and names those that are missing. */
export function WhenListed({
  lists: { refused, kinds },
  children,
}: {
  lists: CombinedRows;
  children: ReactNode;
}): ReactNode {
  const t = useText();
  const namespace = useNamespace();
  const isForbidden = ({ problem }: CombinedRows['refused'][number]): boolean =>
    problem.reason === 'Forbidden';
  const isRunKind = ({ kind }: ConsoleKind): boolean => kind === 'DRPlanExecution' || kind === 'TerraformRun';
  const closed = refused.filter((one) => isForbidden(one) && isRunKind(one.kind));
  // A user who may read the runs of one system is in the right place.
  const lacksRuns = closed.length === kinds.filter(isRunKind).length ? closed[0] : undefined;
  if (lacksRuns !== undefined && refused.length === kinds.length)
    return <ListRefusal key={namespace} problem={lacksRuns.problem} />;
  const titles = (some: CombinedRows['refused']): string =>
    some.map(({ kind }) => t.kindTitle(kind.kind)).join(', ');
  const [forbidden, failed] = [refused.filter(isForbidden), refused.filter((one) => !isForbidden(one))];
  return (
    <>
      {lacksRuns !== undefined && <ListRefusal key={namespace} problem={lacksRuns.problem} />}
      {failed[0] !== undefined && (
        <Notice tone="warning">
          <strong>{t.incomplete(titles(failed))}</strong> {t.problem(failed[0].problem)}
        </Notice>
      )}
      {children}
      {forbidden.length > 0 && <p className="muted">{t.notPermitted(titles(forbidden))}</p>}
    </>
  );
}
