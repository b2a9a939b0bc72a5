import { isObject } from '../../../../api/core/json.js';
import { countOf } from '../../../../api/core/text.js';
import { KINDS } from '../../../../api/kinds.js';
import { usageError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { type CheckedObject, validateFileObjects } from '../manifests/check.js';
import { loadExternalObjects } from '../manifests/load-external-objects.js';
import { selectDroverObjects } from '../manifests/objects.js';
import { findOverrideSourcesInFiles } from '../manifests/override-sources.js';
import { findInvisibleCauses, type ManifestObject, parseManifests } from '../manifests/parse.js';
import { compareByFileLocation, type FileLocation } from '../manifests/file-location.js';
import { readManifestSources } from '../manifests/sources.js';
import { NO_EXTERNAL_OBJECTS } from '../manifests/external-objects.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { announceIfMany } from '../../core/progress.js';
import type { Style } from '../../core/render/style.js';
import { truncateToWidth, oneLine } from '../../core/render/text.js';

/** Options of `drover validate`. */
export interface ValidateOptions {
  file?: string[];
  strict?: boolean;
  cluster?: boolean;
  output?: OutputFormat;
}

/** Only maliciously long names produce longer messages or paths. */
const MAX_LINE = 600;

/** The most common kinds, which the summary lists even when their count is zero. */
const COUNTED_AT_ZERO: ReadonlySet<string> = new Set(['DRWorkflow', 'DRPlan', 'DRPlanExecution']);

/** Validates files. Exits with code 1 if there are errors. */
export async function runValidateCommand(
  context: CommandContext,
  paths: readonly string[],
  options: ValidateOptions,
): Promise<number> {
  const { terminal } = context;
  const named = [...paths, ...(options.file ?? [])];
  if (named.length === 0) {
    throw usageError(
      'no files specified',
      'drover validate plans/   files, directories, or - for standard input',
    );
  }
  const { texts, faults } = await readManifestSources(named);
  if (terminal.interactive) announceIfMany(terminal, texts.length, `checking ${texts.length} files`);
  const parsed = texts.map(parseManifests);
  const cluster = options.cluster === true ? await context.openCluster() : undefined;
  const namespace = context.options.namespace ?? cluster?.namespace ?? 'default';
  const manifests = parsed.flatMap((file) => file.objects);
  const { objects, others, faults: unknownKindFaults } = selectDroverObjects(manifests, namespace);
  const order = compareByFileLocation(texts.map(({ file }) => file));
  const ownFaults = [...faults, ...parsed.flatMap((file) => file.faults), ...unknownKindFaults];
  const external =
    cluster === undefined
      ? NO_EXTERNAL_OBJECTS
      : await loadExternalObjects(cluster.kube, objects, accountsIn(manifests, namespace));
  const checked = validateFileObjects(objects, {
    ...external,
    overrides: findOverrideSourcesInFiles(manifests, external.overrides),
  }).map((object) => ({ ...object, problems: object.problems.sort(order) }));

  const problems = checked.flatMap((object) => object.problems);
  const refused = new Set(
    [...ownFaults, ...problems.filter(({ severity }) => severity === 'error')].map(({ file }) => file),
  );
  const causes = texts
    .filter(({ file }) => checked.length === 0 || refused.has(file))
    .flatMap(findInvisibleCauses);
  const allFaults = [...causes, ...ownFaults].sort(order);
  const errors = allFaults.length + problems.filter(({ severity }) => severity === 'error').length;
  const warnings = problems.length - problems.filter(({ severity }) => severity === 'error').length;
  if (options.output === undefined) {
    const found = [
      ...allFaults.map(({ reason = 'Unreadable', message, ...at }): Diagnostic => ({
        ...at,
        severity: 'error',
        text: `${reason}: ${message}`,
      })),
      ...problems.map((problem): Diagnostic => ({
        ...problem,
        text: `${problem.reason} ${truncateToWidth(problem.path, 300)}: ${problem.message}`,
      })),
    ];
    for (const one of found.sort(order)) terminal.out(formatDiagnostic(one, terminal.outStyle));
    if (others.size > 0) terminal.note(`ignored: ${describeOthers(others)}`);
    terminal.note(formatSummary(checked, errors, warnings));
  } else {
    await printValue(
      terminal,
      { objects: checked, faults: allFaults, ignored: Object.fromEntries(others), errors, warnings },
      options.output,
    );
  }
  const nothing = checked.length === 0 && allFaults.length === 0;
  const failsStrict = options.strict === true && problems.some(({ isAdvice }) => isAdvice !== true);
  return errors > 0 || nothing || failsStrict ? EXIT.invalid : EXIT.ok;
}

/** Returns the ServiceAccounts in the manifests, as `namespace/name`. */
const accountsIn = (manifests: readonly ManifestObject[], namespace: string): Set<string> =>
  new Set(
    manifests.flatMap(({ value: { kind, metadata } }) =>
      kind === 'ServiceAccount' && isObject(metadata)
        ? [
            `${typeof metadata.namespace === 'string' ? metadata.namespace : namespace}/${String(metadata.name)}`,
          ]
        : [],
    ),
  );

/** An error or warning with its file location. */
interface Diagnostic extends FileLocation {
  severity: 'error' | 'warning';
  text: string;
}

function formatDiagnostic({ file, line, column, severity, text }: Diagnostic, style: Style): string {
  const tone = severity === 'error' ? style.bad : style.warn;
  return `${style.bold(`${oneLine(file)}:${line}:${column}:`)} ${tone(severity)} ${truncateToWidth(oneLine(text), MAX_LINE)}`;
}

/** Formats the count of each ignored kind, largest first. */
function describeOthers(others: ReadonlyMap<string, number>): string {
  const MAX_SHOWN = 5;
  const sorted = [...others].sort(([, a], [, b]) => b - a);
  const shown = sorted
    .slice(0, MAX_SHOWN)
    .map(([kind, count]) => `${count} ${truncateToWidth(oneLine(kind), 60)}`);
  if (sorted.length > MAX_SHOWN) shown.push(`${sorted.length - MAX_SHOWN} more kinds`);
  return shown.join(', ');
}

function formatSummary(checked: readonly CheckedObject[], errors: number, warnings: number): string {
  const what = KINDS.map(({ kind, word, words }) => {
    const found = checked.filter((object) => object.kind === kind).length;
    return { kind, found, text: `${found} ${found === 1 ? word : words}` };
  })
    .filter(({ kind, found }) => found > 0 || COUNTED_AT_ZERO.has(kind))
    .map(({ text }) => text)
    .join(', ');
  if (checked.length === 0 && errors === 0) return 'no workflows, plans or executions found in the input';
  return `${what}: ${countOf(errors, 'error')}, ${countOf(warnings, 'warning')}`;
}
