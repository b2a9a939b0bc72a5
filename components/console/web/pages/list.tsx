import type { ReactNode } from 'react';
import type { ConsoleKind } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { Evacuations } from '../lists/evacuations.js';
import { ListTable } from '../lists/list-table.js';
import { ListRefusal } from '../lists/refusal.js';
import { listTopic } from '../lists/use-rows.js';
import { useLive } from '../state/live.js';
import { useNamespace } from '../state/namespace.js';
import { useKind } from '../state/session.js';
import { Card, PageTitle } from '../ui/layout.js';
import { Empty, WhenReady } from '../ui/states.js';

export function ListPage({ group, plural }: { group: string; plural: string }): ReactNode {
  const t = useText();
  const kind = useKind(group, plural);
  return kind === undefined ? (
    <Empty title={t.noSuchPage}>{t.notInstalled(`${plural}.${group}`)}</Empty>
  ) : (
    <KindList kind={kind} />
  );
}

function KindList({ kind }: { kind: ConsoleKind }): ReactNode {
  const t = useText();
  const namespace = useNamespace();
  const live = useLive(listTopic(kind, namespace));
  return (
    <>
      <PageTitle title={t.kindTitle(kind.kind)} />
      <Evacuations kinds={[kind]} />
      {live.status === 'refused' ? (
        <ListRefusal key={namespace} problem={live.problem} />
      ) : (
        <Card>
          <WhenReady live={live}>
            {(state) => (
              <ListTable
                kind={kind}
                state={state}
                showsNamespace={kind.isNamespaced && namespace === undefined}
              />
            )}
          </WhenReady>
        </Card>
      )}
    </>
  );
}
