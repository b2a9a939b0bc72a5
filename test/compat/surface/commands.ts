import type { Argument, Command, Option } from 'commander';

/**
 * Lists a command and its subcommands under every name that calls them, hidden ones included. A renamed command
 * therefore keeps its lines as long as the old name is an alias.
 */
export function listCommand(command: Command, path: string): string[] {
  return [
    `command ${path}`,
    ...command.registeredArguments.flatMap((argument, index) =>
      listArgument(`command ${path} argument ${index + 1}`, argument),
    ),
    ...command.options.flatMap((option) => listFlag(`command ${path} flag`, option)),
    ...command.commands.flatMap((child) =>
      [child.name(), ...child.aliases()].flatMap((name) => listCommand(child, `${path} ${name}`)),
    ),
  ];
}

const listArgument = (prefix: string, { required, variadic, argChoices = [] }: Argument): string[] => [
  prefix,
  ...(required ? [] : [`${prefix} is optional`]),
  ...(variadic ? [`${prefix} is repeatable`] : []),
  ...argChoices.map((choice) => `${prefix} value ${choice}`),
];

function listFlag(prefix: string, { short, long, required, optional, argChoices = [] }: Option): string[] {
  return [short, long].flatMap((name) =>
    name === undefined
      ? []
      : [
          ...(required ? [] : [`${prefix} ${name}`]),
          ...(required || optional ? [`${prefix} ${name} VALUE`] : []),
          ...argChoices.map((choice) => `${prefix} ${name} value ${choice}`),
        ],
  );
}
