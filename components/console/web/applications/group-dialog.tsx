/** Confirms one request for many applications, and shows what it does to each, what it leaves out and why (O10.19). */
import { useEffect, useRef, useState, type ReactNode } from 'react';
import { useLocation } from 'wouter';
import { consolePath } from '../../../../api/core/console-path.js';
import { groupBy } from '../../../../api/core/group-by.js';
import type { ViewInput } from '../../../../api/core/view/model.js';
import { listInvalidInputs } from '../../inputs.js';
import type { GroupEntry, GroupSelection } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { createNameSuffix, toInputs, type Draft } from '../operations/draft.js';
import { InputField } from '../operations/fields.js';
import { postJson, type Reply } from '../state/api.js';
import { useSession } from '../state/session.js';
import { Loading, Notice, ProblemNotice } from '../ui/states.js';
import { LongText } from '../ui/text.js';
import { Names } from './names.js';
import { sendGroupOrder } from './orders.js';
import { groupPath } from './use-applications.js';

export interface GroupSubject extends Pick<GroupSelection, 'action' | 'from' | 'namespace' | 'application'> {
  stage?: string | undefined;
  /** The site that is left does not answer. */
  isSilent?: boolean;
  /** The mode then depends on the moves that have stopped, so none is proposed. */
  hasUnfinished?: boolean;
}

const RUN_MODE: ViewInput = {
  name: 'runMode',
  type: 'choice',
  isRequired: true,
  choices: [
    {
      value: 'Planned',
      description: 'Both sites are available. The old one is stopped first, and nothing is lost.',
    },
    {
      value: 'Emergency',
      description: 'The old site need not answer. Writes that the new one lacks are lost.',
    },
  ],
};
const NO_ERRORS = new Map<string, string>();

function listInputs({ action, from }: GroupSubject, isEmergency: boolean): ViewInput[] {
  const reason: ViewInput = { name: 'reason', type: 'text', isRequired: isEmergency };
  if (action === 'check') return [];
  return isEmergency
    ? [reason, { name: 'confirmation', type: 'confirmation', isRequired: true, expected: from }]
    : [reason];
}

/** @returns undefined while the server reads the group */
function useEntries(selection: object | undefined): Reply<{ entries: GroupEntry[] }> | undefined {
  const key = JSON.stringify(selection);
  const [last, setLast] = useState<{ key: string; reply: Reply<{ entries: GroupEntry[] }> }>();
  useEffect(() => {
    if (key === undefined) return undefined;
    let isWanted = true;
    void postJson<{ entries: GroupEntry[] }>('/api/groups/check', JSON.parse(key) as object).then(
      (reply) => isWanted && setLast({ key, reply }),
    );
    return () => void (isWanted = false);
  }, [key]);
  return last?.key === key ? last?.reply : undefined;
}

export function GroupDialog({
  subject,
  isLive,
  onClose,
}: {
  subject: GroupSubject;
  isLive: boolean;
  onClose: () => void;
}): ReactNode {
  const t = useText();
  const [, navigate] = useLocation();
  const { cluster } = useSession();
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current?.showModal(), []);
  const { isSilent = false, hasUnfinished = false, ...given } = subject;
  const { action, from, namespace, application } = given;
  // An Emergency run can lose data, so only a person chooses it.
  const [draft, setDraft] = useState<Draft>(
    isSilent || hasUnfinished ? {} : { runMode: { text: 'Planned' } },
  );
  const { runMode } = action === 'move' ? toInputs([RUN_MODE], draft) : {};
  const selection =
    action === 'move' && runMode === undefined ? undefined : ({ ...given, runMode } as GroupSelection);
  const reply = useEntries(selection);
  const entries = reply?.ok === true ? reply.value.entries : [];
  const keys = entries.flatMap(({ key }) => key ?? []);
  const inputs = listInputs(subject, runMode === 'Emergency');
  const values = toInputs(inputs, draft);
  const field = (input: ViewInput): ReactNode => (
    <InputField
      key={input.name}
      input={input}
      value={draft[input.name]}
      errors={NO_ERRORS}
      onChange={(value) => setDraft({ ...draft, [input.name]: value })}
    />
  );

  async function send(): Promise<void> {
    dialog.current?.close();
    if (action === 'move' && application === undefined) navigate(groupPath(from));
    const path = location.pathname;
    const order = {
      ...selection!,
      keys,
      nameSuffix: createNameSuffix(),
      reason: values.reason as string | undefined,
    };
    const created = (await sendGroupOrder(order))?.outcomes[0]?.created;
    if (action === 'move' && application !== undefined && created !== undefined && location.pathname === path)
      navigate(consolePath(created));
  }

  return (
    <dialog ref={dialog} aria-labelledby="operation" className="wide" onClose={onClose}>
      <div className="fields">
        <h2 id="operation" tabIndex={-1} autoFocus>
          {t.groupTitles[action](from, application)}
        </h2>
        <p className="muted">
          {t.cluster} {cluster} · {namespace === undefined ? t.allNamespaces : `${t.namespace} ${namespace}`}
        </p>
        {isSilent && <Notice tone="warning">{t.siteIsSilent(from)}</Notice>}
        {action === 'move' && field(RUN_MODE)}
        {selection !== undefined && reply === undefined && <Loading />}
        {reply?.ok === false && <ProblemNotice problem={reply.problem} />}
        {reply?.ok === true && <Entries entries={entries} />}
        {keys.length > 0 && inputs.length > 0 && <div className="abreast">{inputs.map(field)}</div>}
        <div className="operations">
          <button type="button" onClick={() => dialog.current?.close()}>
            {t.close}
          </button>
          <button
            type="button"
            className={action === 'check' ? 'primary' : 'danger'}
            disabled={!isLive || keys.length === 0 || listInvalidInputs(inputs, values).length > 0}
            // The dialog closes at once, but a second click may already be on its way.
            onClick={() => dialog.current?.open === true && void send()}
          >
            {t.groupButtons[action](keys.length)}
          </button>
        </div>
      </div>
    </dialog>
  );
}

function Entries({ entries }: { entries: readonly GroupEntry[] }): ReactNode {
  const t = useText();
  const [left, included] = [
    entries.filter(({ key }) => key === undefined),
    entries.filter(({ key }) => key !== undefined),
  ];
  const risks = included.flatMap((entry) => (entry.risks ?? []).map((text) => ({ ...entry, text })));
  const section = (title: string, some: readonly GroupEntry[]): ReactNode =>
    some.length > 0 && (
      <section className="entries">
        <h3>{title}</h3>
        <ul tabIndex={0} aria-label={title}>
          {[...groupBy(some, ({ text }) => text)].map(([text, own]) => (
            <li key={text}>
              <Names applications={own} />
              <p className="muted">
                <LongText text={t.explain(text)} />
              </p>
            </li>
          ))}
        </ul>
      </section>
    );
  return (
    <>
      {entries.length === 0 && <p>{t.emptyGroup}</p>}
      {section(t.included(included.length), included)}
      {section(t.leftOut(left.length), left)}
      {section(t.atRisk, risks)}
    </>
  );
}
