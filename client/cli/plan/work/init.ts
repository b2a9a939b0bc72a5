import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { API_VERSION } from '../../../../api/core/group.js';
import { schemaFileOf } from '../../../../api/core/schemas/json-schema.js';
import { packageRoot } from '../../../../runtime/package-root.js';
import { type CommandContext, quoteShellWord } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printWrittenFiles } from '../../core/print-written-files.js';
import { writeNewFiles } from '../../core/write-new-files.js';

/** Hidden, so that `drover validate DIR` does not read the schemas as manifests. */
const SCHEMA_DIR = '.schemas';

/** The files of `examples/init`, in the order in which they are applied. */
const TEMPLATES = [
  { file: '00-rbac.yaml', kind: undefined, purpose: 'the ServiceAccount of the plan, and its permissions' },
  { file: '10-workflow.yaml', kind: 'DRWorkflow', purpose: 'the actions' },
  { file: '20-plan.yaml', kind: 'DRPlan', purpose: 'the stages and parameters' },
  { file: '30-execution.yaml', kind: 'DRPlanExecution', purpose: 'one run; creating it starts the plan' },
] as const;

/** Writes the starter files into a directory and prints the commands that run them. */
export async function initProject(context: CommandContext, dir: string): Promise<number> {
  await writeNewFiles(dir, await readStarterFiles());
  printWrittenFiles(context, dir, [
    ...TEMPLATES,
    { file: `${SCHEMA_DIR}/`, purpose: 'JSON Schemas for your editor' },
  ]);
  const { out } = context.terminal;
  out('Next:');
  for (const command of listNextCommands(context, dir)) out(`  ${command}`);
  return EXIT.ok;
}

/** The schemas are copied: a path into the package would break when the directory is moved or cloned. */
async function readStarterFiles(): Promise<Map<string, string>> {
  const read = (...path: string[]): Promise<string> => readFile(join(packageRoot(), ...path), 'utf8');
  const files = new Map<string, string>();
  for (const { file, kind } of TEMPLATES) {
    const manifest = await read('examples', 'init', file);
    if (kind === undefined) {
      files.set(file, manifest);
      continue;
    }
    const schema = schemaFileOf(API_VERSION, kind);
    files.set(file, `# yaml-language-server: $schema=./${SCHEMA_DIR}/${schema}\n${manifest}`);
    files.set(join(SCHEMA_DIR, schema), await read('deploy', 'schemas', schema));
  }
  return files;
}

function listNextCommands({ formatCommand, options, environment }: CommandContext, dir: string): string[] {
  const { kubeconfig, context, useCurrentCluster } = options;
  const hasCluster =
    environment.asKubectlPlugin || (kubeconfig ?? context ?? useCurrentCluster) !== undefined;
  const files = TEMPLATES.filter(({ kind }) => kind !== 'DRPlanExecution').map(
    ({ file }) => `-f ${quoteShellWord(join(dir, file))}`,
  );
  return [
    ...(hasCluster ? [] : [formatCommand('up')]),
    formatCommand(`kubectl apply ${files.join(' ')}`),
    formatCommand('run failover --name first-run --watch'),
    formatCommand('revert first-run --watch'),
  ];
}
