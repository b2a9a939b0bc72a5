/** The part of Go's template language that OCM Policies use to copy Secrets: calls, pipes, parentheses and fields. */
import type { SimSecret } from './kinds.js';

/** Returns a Secret that the template may read. */
export type SecretLookup = (namespace: string, name: string) => SimSecret | undefined;

const TOKEN = /"(?:[^"\\]|\\.)*"|[()|]|[^\s()|"]+/g;

/**
 * Resolves the templates in a text: those written `{{hub … hub}}` first, on the hub, and then those written `{{ … }}`.
 *
 * @throws Error if a Secret or key is missing, or a function is not simulated
 */
export function resolvePolicyTemplates(text: string, hub: SecretLookup, cluster: SecretLookup): string {
  const resolveWith = (lookup: SecretLookup) => (_: string, source: string) =>
    String(evaluatePipeline([...(source.match(TOKEN) ?? [])], lookup));
  return text
    .replace(/\{\{hub (.*?) hub\}\}/gs, resolveWith(hub))
    .replace(/\{\{(.*?)\}\}/gs, resolveWith(cluster));
}

/** Consumes tokens up to the closing parenthesis or the end. */
function evaluatePipeline(tokens: string[], lookup: SecretLookup): unknown {
  let piped: unknown[] = [];
  do {
    const name = /^\w/.test(tokens[0] ?? '') ? tokens.shift() : undefined;
    const values: unknown[] = [];
    while (![undefined, '|', ')'].includes(tokens[0])) values.push(evaluateOperand(tokens, lookup));
    piped = [name === undefined ? values[0] : call(name, [...values, ...piped].map(String), lookup)];
  } while (tokens.shift() === '|');
  return piped[0];
}

function evaluateOperand(tokens: string[], lookup: SecretLookup): unknown {
  const token = tokens.shift() ?? '';
  if (token !== '(') return JSON.parse(token) as unknown;
  const value = evaluatePipeline(tokens, lookup);
  const path = tokens[0]?.startsWith('.') === true ? tokens.shift() : undefined;
  return (path ?? '').split('.').slice(1).reduce<unknown>(readField, value);
}

function readField(object: unknown, field: string): unknown {
  const value = (object as Record<string, unknown> | undefined)?.[field];
  if (value === undefined) throw new Error(`a template reads ${field} of a Secret, which is missing`);
  return value;
}

function call(name: string, args: string[], lookup: SecretLookup): unknown {
  const [first = '', second = '', third = '', fourth = ''] = args;
  switch (name) {
    case 'fromSecret':
      return readField(lookup(first, second)?.data, third);
    case 'lookup':
      return second === 'Secret' ? lookup(third, fourth) : undefined;
    case 'base64enc':
      return Buffer.from(first).toString('base64');
    case 'base64dec':
      return Buffer.from(first, 'base64').toString();
    case 'printf': {
      const values = args.slice(1);
      return first.replace(/%s/g, () => values.shift() ?? '');
    }
    default:
      throw new Error(`template function ${name} is not simulated`);
  }
}
