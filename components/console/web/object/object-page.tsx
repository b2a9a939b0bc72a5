/** The page of a run, a plan or any other object. Everything on it comes from the object's view model (O10.7). */
import { useState, type ReactNode } from 'react';
import { Link, useLocation } from 'wouter';
import { consolePath, NO_NAMESPACE, type ObjectAddress } from '../../../../api/core/console-path.js';
import type { ViewInputs } from '../../../../api/core/view/model.js';
import type { ConsoleKind, OfferedOperation, OperationResult } from '../../protocol.js';
import { MoveButtons } from '../applications/move-buttons.js';
import { useText } from '../i18n/language.js';
import { listPath } from '../lists/rows.js';
import { OperationButtons } from '../operations/buttons.js';
import { OperationDialog } from '../operations/dialog.js';
import { RepeatButton, RepeatedStart } from '../operations/repeat.js';
import { RequestResult, type SentRequest } from '../operations/result.js';
import type { OpenDialog } from '../operations/use-operation.js';
import { useAccess } from '../state/access.js';
import { useLive } from '../state/live.js';
import { useKind } from '../state/session.js';
import { PageTitle } from '../ui/layout.js';
import { Empty, WhenReady } from '../ui/states.js';
import { Status, Tag } from '../ui/status.js';
import { LongText } from '../ui/text.js';
import { ObjectContext, useObject } from './context.js';
import { Decisions, Problems } from './decisions.js';
import { placeOperations } from './placement.js';
import { SideBySide } from './records.js';
import { Details, leadsWithProgress, Summary } from './summary.js';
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
  const [dialog, setDialog] = useState<OpenDialog & { auditLength: number; omitted?: string[] }>();
  const [sent, setSent] = useState<SentRequest>();
  if (live.status === 'gone') return <Empty title={t.gone(address.name)}>{t.goneHint}</Empty>;

  const onSent = ({ created }: OperationResult): void => {
    // The effect of an operator's rescue object appears on this page, and so does that of a request.
    const isRequest = dialog?.operation.isRequest === true;
    setSent(
      dialog && {
        label: dialog.operation.label,
        auditLength: dialog.auditLength,
        rescue: isRequest ? undefined : created,
      },
    );
    setDialog(undefined);
    if (created !== undefined && !kind.isTaskFlow && !isRequest) navigate(consolePath(created));
  };
  return (
    <WhenReady live={live}>
      {(state) => {
        // The stages of a Terraform run are Drover's own, and those of a plan are its author's.
        const view =
          kind.kind === 'TerraformRun'
            ? { ...state, steps: state.steps.map((step) => ({ ...step, name: t.terraformStage(step) })) }
            : state;
        const sites = view.tables?.find(({ id }) => id === 'sites');
        const openDialog = (operation: OfferedOperation, preset?: ViewInputs, omitted?: string[]): void =>
          setDialog({ operation, preset, omitted, uid: view.uid, auditLength: view.audit.length });
        return (
          <ObjectContext
            value={{
              ...{ kind, address, view, openDialog },
              access: reply?.ok === true ? reply.value : undefined,
              isLive: live.outage === undefined,
            }}
          >
            <Tabs selected={tab}>
              <Heading />
              <RepeatedStart open={openDialog} />
              {sent !== undefined && <RequestResult sent={sent} onClose={() => setSent(undefined)} />}
              <Decisions />
              <Problems />
              {sites !== undefined && <SideBySide table={sites} />}
              {!leadsWithProgress(kind, view) && <Summary />}
            </Tabs>
            {leadsWithProgress(kind, view) && <Details />}
            {dialog !== undefined && (
              <OperationDialog {...dialog} onSent={onSent} onClose={() => setDialog(undefined)} />
            )}
          </ObjectContext>
        );
      }}
    </WhenReady>
  );
}

function Heading(): ReactNode {
  const t = useText();
  const { kind, address, view } = useObject();
  const { lead, message, waits, problems, repeat } = view;
  const isRepeated =
    (lead !== undefined && ['Succeeded', 'Running'].includes(view.phase)) ||
    waits.length > 0 ||
    problems.some((problem) => problem.message !== '' && message?.includes(problem.message));
  return (
    <div>
      <PageTitle title={address.name}>
        <Tag text={view.badge} />
        <Status tone={view.tone} phase={view.headline ?? view.phase} isBadge />
        {view.isDeleting && <Status tone="warning" phase={t.deleting} isBadge />}
        <OperationButtons operations={placeOperations(view).general}>
          {kind.kind === 'DRApplication' ? <MoveButtons /> : repeat && <RepeatButton repeat={repeat} />}
        </OperationButtons>
      </PageTitle>
      {lead !== undefined && <p className="sentence">{t.explain(lead)}</p>}
      {message !== undefined && !isRepeated && (
        <p className="muted capitalized">
          <LongText text={message} />
        </p>
      )}
    </div>
  );
}
