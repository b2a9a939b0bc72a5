/** Declares `get`, `describe`, `explain` and `watch` once, for the root command and for each system's group (O12.1). */
import { type Command, Option } from 'commander';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';
import { INSPECT_FORMATS } from '../../core/output-format.js';
import { addWatchOptions, timeoutOption } from '../../core/watch-options.js';
import { untilOption } from '../../placement/commands/shared.js';
import { FROM_OPTION, readGroup } from '../../plan/commands/shared.js';
import { addServerOptions } from '../../terraform/commands/shared.js';
import type { InspectFlags, InspectRequest, InspectVerb, ScopeName } from '../request.js';

interface ScopeHelp {
  /** What the commands show. */
  objects: string;
  /** What `get` lists without an argument. */
  defaults: string;
  /** A kind and an object for the examples. */
  kind: string;
  object: string;
}

const SCOPE_HELP: Record<ScopeName, ScopeHelp> = {
  all: {
    objects: 'objects of any kind',
    defaults: 'plans, executions and workflows',
    kind: 'executions',
    object: 'execution/shop-switchover-x7k2p',
  },
  tf: {
    objects: 'workspaces, runs, tasks, triggers or targets',
    defaults: 'workspaces and runs',
    kind: 'runs',
    object: 'network-x7k2p',
  },
  placement: { objects: 'placements', defaults: 'all placements', kind: 'placements', object: 'shop' },
  migration: { objects: 'migrations', defaults: 'all migrations', kind: 'migrations', object: 'move-six' },
  flow: {
    objects: 'the objects of operators',
    defaults: 'the objects of all kinds that have flows',
    kind: 'obclusters',
    object: 'obcluster/east',
  },
};

const VERB_HELP: Record<InspectVerb, (help: ScopeHelp) => { summary: string; details: string }> = {
  get: ({ objects, defaults }) => ({
    summary: `list ${objects}`,
    details: `Without an argument, list ${defaults}. -o wide adds columns and does not shorten messages.`,
  }),
  describe: ({ objects }) => ({
    summary: `show the details of ${objects}`,
    details:
      'If objects of several kinds have the name, all of them are shown. -o wide adds labels and does not wrap lines.',
  }),
  explain: ({ objects }) => ({
    summary: `explain why ${objects} wait or failed, and what to do next`,
    details: 'The exit code is 0 whatever the state is. -o wide shows every problem in full.',
  }),
  watch: ({ objects }) => ({
    summary: `follow the progress of ${objects}`,
    details:
      'For one run, move, migration or flow, the exit code is 0 if it succeeded, 1 if it failed, 2 if it was cancelled, and 5 if it waits for a user; an execution is watched through its waits. Other objects and whole kinds are watched until Ctrl-C or --timeout. Neither stops the work.',
  }),
};

function listExamples(verb: InspectVerb, { kind, object }: ScopeHelp): [string, string][] {
  const examples: Record<InspectVerb, [string, string][]> = {
    get: [
      ['-A', 'list across all namespaces'],
      [`${kind} -l team=shop -o name`, 'print the names of the objects with a label'],
      [`${object.includes('/') ? object : `${kind}/${object}`} -o yaml`, 'print one object'],
    ],
    describe: [[object, 'show one object']],
    explain: [
      [object, 'find out what it waits for, or why it failed'],
      [`${kind} -A`, 'explain every object of a kind'],
    ],
    watch: [
      [`${object} --timeout 10m`, 'wait for the result'],
      [`${kind} -A`, 'print a row whenever an object of a kind changes'],
    ],
  };
  return examples[verb];
}

function addVerbOptions(command: Command, verb: InspectVerb, scope: ScopeName): void {
  const serves = (system: ScopeName): boolean => scope === 'all' || scope === system;
  if (verb === 'get') {
    if (scope === 'all') command.option('--plan <name>', 'list only the executions of this plan');
    if (serves('tf'))
      command.option(
        `${scope === 'tf' ? '-w, ' : ''}--workspace <name>`,
        'list only the runs of this workspace',
      );
    addWatchOptions(command, scope === 'tf' ? '--watch' : undefined);
  }
  if (verb === 'describe' && serves('tf')) addServerOptions(command);
  if (verb === 'watch') {
    command.addOption(timeoutOption());
    command.addOption(new Option('--until-end', 'keep watching while the object waits for a user'));
    if (serves('placement')) command.addOption(untilOption());
    if (scope === 'all') command.option(...FROM_OPTION);
  }
}

export function addInspectCommands(parent: Command, perform: CommandRunner, scope: ScopeName): void {
  const help = SCOPE_HELP[scope];
  for (const verb of ['get', 'describe', 'explain', 'watch'] as const) {
    const { summary, details } = VERB_HELP[verb](help);
    const isKindOnly = verb === 'get' && (scope === 'all' || scope === 'tf' || scope === 'flow');
    const takesGroup = verb === 'watch' && scope === 'all';
    const command = parent
      .command(verb)
      .summary(summary)
      .description(`${summary.charAt(0).toUpperCase()}${summary.slice(1)}. ${details}`)
      .argument(
        verb === 'get' || takesGroup ? '[target]' : '<target>',
        `${isKindOnly ? '' : 'NAME, '}KIND or KIND/NAME`,
      )
      .argument('[name]', 'name of the object, if the target is a KIND')
      .option('-A, --all-namespaces', 'search all namespaces')
      .option('-l, --selector <labels>', 'select objects by label, such as team=shop,tier!=test')
      .addOption(outputOption(INSPECT_FORMATS))
      .action((target: string | undefined, name: string | undefined, flags: InspectFlags, self: Command) => {
        const request: InspectRequest = { scope, verb, target, name, flags };
        return perform(self, async (context) => {
          const isGroup = takesGroup && (target === undefined || self.getOptionValue('from') !== undefined);
          const group = isGroup ? await readGroup(self, ['output', 'until']) : undefined;
          return group === undefined
            ? (await import('../work/inspect.js')).inspect(context, request)
            : (await import('../../plan/moves/watch-moves.js')).watchGroup(context, group);
        });
      });
    addVerbOptions(command, verb, scope);
    const prefix = scope === 'all' ? verb : `${scope} ${verb}`;
    addExamples(
      command,
      listExamples(verb, help).map(([line, meaning]) => [`${prefix} ${line}`, meaning]),
    );
  }
}
