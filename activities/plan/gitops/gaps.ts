/** Describes the syncers of a site for an application's survey (S19.3, S19.4). It changes nothing. */
import type { Declarations, SiteSurvey } from '../../../api/plan/application/inventory.js';
import type { GitOps } from '../../../api/plan/gitops.js';
import { describeKey, type KubeObject } from '../../../kube/object.js';
import { findContests, formatField, isDeclared, withResumingParents } from './contests.js';
import type { Contest, ContestOptions, Field } from './contests.js';
import { isIgnored } from './ignore-rules.js';
import { adviseOnContest, describeContest, renderGitLines } from './lines.js';
import { listRecordedFields } from './suspend.js';
import {
  findStall,
  findSuspension,
  isActive,
  isSuspendedByDrover,
  isVisible,
  readAppliedRevision,
} from './syncers.js';
import type { SyncerFinder, VisibleSyncer } from './syncers.js';

type Gap = SiteSurvey['gaps'][number];

const MAX_DECLARATIONS = 1000;

/**
 * A write takes a field from its syncer, which may not apply it again for weeks. So an earlier finding stands until the
 * syncer has applied other manifests without taking the field back.
 */
export function recallDeclarations(declarations: Declarations = {}): ContestOptions['wasDeclared'] {
  return (syncer, field) => {
    const name = formatField(field);
    const known = declarations[syncer.id]?.find((one) => one.field === name);
    return (
      known !== undefined &&
      (!isActive(syncer) || known.revision === readAppliedRevision(syncer, field.object))
    );
  };
}

function toContestedGap(contest: Contest): Gap {
  const { syncer, fields } = contest;
  const isKnown = fields.some((field) => isDeclared(syncer, field));
  return {
    reason: 'Contested',
    subject: syncer.id,
    message: `${describeContest(contest)}${isKnown ? '' : ' as of its last apply'}, and would undo a move; ${adviseOnContest(contest)}`,
    lines: renderGitLines(contest),
    declared: fields
      .slice(0, MAX_DECLARATIONS)
      .map((field) => ({ field: formatField(field), revision: readAppliedRevision(syncer, field.object) })),
  };
}

/** @param contest what the survey has found, which lacks the fields of data and traffic workflows */
function toSuspendedGap(syncer: VisibleSyncer, contest: Contest | undefined): Gap {
  const { id, kind, object } = syncer;
  const isOfChild = ({ object: child, path }: Field): boolean =>
    /fluxcd\.io\/|^argoproj\.io\//.test(child.apiVersion ?? '') &&
    path.join() === findSuspension(child.kind ?? '').path.join();
  const recorded = listRecordedFields(syncer);
  const open = recorded.filter((field) => !isOfChild(field) && !isIgnored(syncer, field));
  const own = {
    syncer,
    fields: [
      ...new Map([...open, ...(contest?.fields ?? [])].map((one) => [formatField(one), one])).values(),
    ],
  };
  const child = recorded.find(isOfChild)?.object;
  const { namespace, name } = object.metadata;
  const resume =
    kind === 'Application'
      ? `set spec.syncPolicy.automated.enabled to true`
      : `flux resume ${kind.toLowerCase()} ${name} -n ${namespace}`;
  const first = [
    own.fields.length > 0 && `${describeContest(own)}, so first ${adviseOnContest(own)}`,
    child &&
      `it resumes ${describeKey({ kind: child.kind ?? '', ...child.metadata })}, so first change Git for that`,
  ];
  return {
    reason: 'GitOpsSuspended',
    subject: id,
    message: [
      `an Emergency run has suspended ${id}, so releases do not reach this site`,
      ...first,
      `to resume it: ${resume}`,
    ]
      .filter(Boolean)
      .join('; '),
    lines: renderGitLines(own),
    declared: contest && toContestedGap(contest).declared,
  };
}

interface GitOpsSurveyOptions {
  finder: SyncerFinder;
  gitOps: GitOps | undefined;
  declarations: Declarations | undefined;
  /** Unix milliseconds. */
  now: number;
}

/**
 * @param objects all that a move changes
 * @param fields those of their fields that Git must leave alone
 */
export async function surveySyncers(
  objects: readonly KubeObject[],
  fields: readonly Field[],
  { finder, gitOps, declarations, now }: GitOpsSurveyOptions,
): Promise<Pick<SiteSurvey, 'gaps' | 'syncers'>> {
  const options = { finder, gitOps, wasDeclared: recallDeclarations(declarations) };
  const contests = await findContests(fields, options);
  const own = await finder.list(objects);
  const chains = await Promise.all(own.map((syncer) => withResumingParents({ syncer, fields: [] }, options)));
  const syncers = [...new Map(chains.flat().map(({ syncer }) => [syncer.id, syncer])).values()];
  const gaps = syncers.flatMap((syncer): Gap[] => {
    const contest = contests.find((one) => one.syncer.id === syncer.id);
    if (isVisible(syncer) && isSuspendedByDrover(syncer)) return [toSuspendedGap(syncer, contest)];
    const stall = isVisible(syncer) ? findStall(syncer, now) : undefined;
    const message = `${syncer.id} ${stall}, so this site may lack the current release; resume or repair it`;
    return [
      ...(contest === undefined ? [] : [toContestedGap(contest)]),
      ...(stall === undefined ? [] : [{ reason: 'GitOpsStalled' as const, subject: syncer.id, message }]),
    ];
  });
  return {
    gaps,
    syncers: syncers
      .filter(isVisible)
      .map(({ id }) => id)
      .sort(),
  };
}
