/** Sums up whether an Emergency run recovers without some of its targets, and in time (O5.8). */
import { formatDuration, parseDuration } from '../../core/duration.js';
import { countOf } from '../../core/text.js';
import { MAX_FORECAST_STEPS } from '../schema/outage.js';
import type { OutageForecast } from '../schema/outage.js';
import { isOwnStep, predictSteps, stopsRun } from './steps.js';
import type { AffectedStep, Outage, SurveyedPlan, SurveyedStep } from './steps.js';

const MAX_SUGGESTED_NAMES = 20;
/** Drover starts or asks something else to do their work, and cannot see what that connects to. */
const OPAQUE_TYPES: ReadonlySet<string> = new Set([
  'Job',
  'Terraform',
  'Failover',
  'Relocate',
  'Subscription',
]);

const listSteps = ({ workflows }: SurveyedPlan): SurveyedStep[] =>
  workflows.flatMap(({ steps }) =>
    steps.flatMap((step) => [step, ...(step.nested ? listSteps(step.nested) : [])]),
  );

/** @returns also the positions of the steps that need what is down, which a preflight must not try */
export function forecastOutage(
  plan: SurveyedPlan,
  assumeDown: readonly string[],
): { forecast: OutageForecast; leaveOut: Set<string> } {
  const all = listSteps(plan);
  const outage = resolveOutage(all, assumeDown);
  const refusal = checkNamesAreUsed(all, outage.names);
  if (refusal !== undefined) return { forecast: invalidForecast(assumeDown, refusal), leaveOut: new Set() };
  const { steps, ms } = predictSteps(plan, outage);
  const usualMs = predictSteps(plan, resolveOutage(all, [])).ms;
  const { rto } = plan.snapshot.plan.spec.objectives ?? {};
  const timeLost = formatDuration(Math.max(0, ms - usualMs));
  const total = formatDuration(ms);
  const waits = total === timeLost ? '' : `, ${total} with its fixed waits`;
  const time = `loses up to ${timeLost}${waits} (${rto === undefined ? 'the plan has no RTO' : `RTO ${rto}`})`;
  const [verdict, what] = judge(steps.filter(isOwnStep), time, ms > (parseDuration(rto ?? '') ?? Infinity));
  const opaque = [...new Set(all.map(({ input }) => input.type))].filter((type) => OPAQUE_TYPES.has(type));
  const unseen = opaque.length === 0 ? '' : `; not checked: what ${opaque.join(' and ')} steps connect to`;
  const listed =
    steps.length > MAX_FORECAST_STEPS
      ? steps.toSorted((a, b) => Number(stopsRun(b)) - Number(stopsRun(a)))
      : steps;
  return {
    forecast: {
      assumeDown: [...assumeDown],
      verdict,
      message: `without ${assumeDown.join(' and ')}, an Emergency run ${what}${unseen}`,
      timeLost,
      ...(rto !== undefined && { rto }),
      steps: listed
        .slice(0, MAX_FORECAST_STEPS)
        .map(({ ms: own, ...step }) => ({ ...step, ...(own > 0 && { time: formatDuration(own) }) })),
      ...(steps.length > MAX_FORECAST_STEPS && { omitted: steps.length - MAX_FORECAST_STEPS }),
    },
    leaveOut: new Set(
      steps.filter(({ result }) => result !== 'Delayed' && result !== 'Unknown').map(({ at }) => at),
    ),
  };
}

export const invalidForecast = (assumeDown: readonly string[], message: string): OutageForecast => ({
  assumeDown: [...assumeDown],
  verdict: 'Invalid',
  message,
});

function resolveOutage(steps: readonly SurveyedStep[], assumeDown: readonly string[]): Outage {
  const names = new Set(assumeDown.map((name) => name.toLowerCase()));
  const named = new Set(
    steps.flatMap(({ targets }) => targets).filter((target) => target.names.some((name) => names.has(name))),
  );
  const servers = new Set([...named].flatMap(({ server }) => server ?? []));
  return { names, isDown: (target) => named.has(target) || servers.has(target.server ?? '') };
}

function checkNamesAreUsed(steps: readonly SurveyedStep[], names: ReadonlySet<string>): string | undefined {
  const used = steps.flatMap(({ input: { site }, targets }) => [
    ...(site ? [[site.name]] : []),
    ...targets.map((target) => target.names),
  ]);
  const unused = [...names].find((name) => !used.some((aliases) => aliases.includes(name)));
  if (unused === undefined) return undefined;
  const known = [...new Set(used.map(([best]) => best))];
  const shown = [
    ...known.slice(0, MAX_SUGGESTED_NAMES),
    ...(known.length > MAX_SUGGESTED_NAMES ? ['and more'] : []),
  ].join(', ');
  const doubtful = steps.find(({ doubt }) => doubt !== undefined);
  const caveat =
    doubtful === undefined ? '' : `; not known for action "${doubtful.input.name}": ${doubtful.doubt ?? ''}`;
  return `no step uses a host, kubeconfig Secret or site ${JSON.stringify(unused)}; the plan uses ${shown || 'none'}${caveat}`;
}

function judge(
  steps: readonly AffectedStep[],
  time: string,
  exceedsRto: boolean,
): [OutageForecast['verdict'], string] {
  const name = ({ action, at }: AffectedStep): string => `action "${action}" (${at})`;
  const [stop, ...others] = steps.filter(stopsRun);
  if (stop !== undefined) {
    const more = others.length === 0 ? '' : `, and would at ${countOf(others.length, 'other step')}`;
    return [
      'Fails',
      `${stop.result === 'Hangs' ? 'waits for ever' : 'fails'} at ${name(stop)}, which ${stop.message}${more}; it ${time}`,
    ];
  }
  if (exceedsRto) return ['TooSlow', `can miss its RTO: it ${time}`];
  const unknown = steps.find(({ result }) => result === 'Unknown');
  if (unknown !== undefined)
    return ['Unknown', `${time}, but ${name(unknown)} cannot be predicted: ${unknown.message}`];
  return ['Recovers', `gets through, and ${time}`];
}
