/** The page of a run, a plan or any other object. Everything on it comes from the object's view model (O10.7). */
import { useState, type ReactNode } from 'react';
import { Link, useLocation } from 'wouter';
import { consolePath, NO_NAMESPACE, type ObjectAddress } from '../../../../api/core/console-path.js';
import type { ConsoleKind, OfferedOperation, OperationResult } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { listPath } from '../lists/rows.js';
import { OperationButtons } from '../operations/buttons.js';
import { OperationDialog } from '../operations/dialog.js';
import { RequestResult, type SentRequest } from '../operations/result.js';
import { useAccess } from '../state/access.js';
import { useLive } from '../state/live.js';
import { useKind } from '../state/session.js';
import { PageTitle } from '../ui/layout.js';
import { Empty, WhenReady } from '../ui/states.js';
import { Status } from '../ui/status.js';
import { LongText } from '../ui/text.js';
import { ObjectContext, useObject } from './context.js';
import { Decisions, placeOperations, Problems } from './decisions.js';
import { Summary } from './summary.js';
import { Tabs } from './tabs.js';

interface Props extends ObjectAddress {
  tab: string | undefined;
}

export function ObjectPage({ tab, namespace, ...rest }: Props): ReactNode {
  const t = useText();
  const kind = useKind(rest.group, rest.plural);
  if (kind === undefined)
    return <Empty title={t.noSuchPage}>{t.notInstalled(`${rest.plural}.${rest.group}`)}</Empty>;
  const address = { ...rest, namespace: namespace === NO_NAMESPACE ? undefined : namespace };
  return (
    <>
      <div className="crumbs">
        <Link href={listPath(kind)}>{t.kindTitle(kind.kind)}</Link>
        {address.namespace !== undefined && <span>{address.namespace}</span>}
      </div>
      <LiveObject kind={kind} address={address} tab={tab} />
    </>
  );
}

function LiveObject({
  kind,
  address,
  tab,
}: {
  kind: ConsoleKind;
  address: ObjectAddress;
  tab: string | undefined;
}): ReactNode {
  const t = useText();
  const [, navigate] = useLocation();
  const live = useLive({ ...address, type: 'object' });
  const reply = useAccess(address.namespace ?? 'default');
  const [dialog, setDialog] = useState<{ operation: OfferedOperation; uid: string; auditLength: number }>();
  const [sent, setSent] = useState<SentRequest>();
  if (live.status === 'gone') return <Empty title={t.gone(address.name)}>{t.goneHint}</Empty>;

  const onSent = ({ created }: OperationResult): void => {
    setSent(dialog && { label: dialog.operation.label, auditLength: dialog.auditLength, rescue: created });
    setDialog(undefined);
    // The effect of an operator's rescue object appears on this page.
    if (created !== undefined && !kind.isTaskFlow) navigate(consolePath(created));
  };
  return (
    <WhenReady live={live}>
      {(view) => (
        <ObjectContext
          value={{
            ...{ kind, address, view },
            access: reply?.ok === true ? reply.value : undefined,
            isLive: live.outage === undefined,
            openDialog: (operation) =>
              setDialog({ operation, uid: view.uid, auditLength: view.audit.length }),
          }}
        >
          <Heading />
          {sent !== undefined && <RequestResult sent={sent} onClose={() => setSent(undefined)} />}
          <Decisions />
          <Problems />
          <Summary />
          <Tabs selected={tab} />
          {dialog !== undefined && (
            <OperationDialog {...dialog} onSent={onSent} onClose={() => setDialog(undefined)} />
          )}
        </ObjectContext>
      )}
    </WhenReady>
  );
}

function Heading(): ReactNode {
  const t = useText();
  const { address, view } = useObject();
  const { message, waits, problems } = view;
  const isRepeated = waits.length > 0 || problems.some((problem) => problem.message === message);
  return (
    <div>
      <PageTitle title={address.name}>
        <Status tone={view.tone} phase={view.phase} isBadge />
        {view.isDeleting && <Status tone="warning" phase={t.deleting} isBadge />}
        <OperationButtons operations={placeOperations(view).general} />
      </PageTitle>
      {message !== undefined && !isRepeated && (
        <p className="muted">
          <LongText text={message} />
        </p>
      )}
    </div>
  );
}
