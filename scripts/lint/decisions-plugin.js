// Code decides on fields. A sentence can be reworded, and a step can be added or moved.
const SEARCHES = new Set(['includes', 'startsWith', 'endsWith', 'indexOf', 'split', 'match', 'search']);

/** The message of an `error` comes from another system, which may offer nothing else. */
const isOwnMessage = (node) =>
  node?.type === 'ChainExpression'
    ? isOwnMessage(node.expression)
    : (node?.name ?? node?.property?.name) === 'message' && node.object?.name !== 'error';

const messages = {
  create: (context) => ({
    CallExpression({ callee, arguments: [first] }) {
      const method = callee.property?.name;
      const text = SEARCHES.has(method)
        ? callee.object
        : ['test', 'exec'].includes(method)
          ? first
          : undefined;
      if (isOwnMessage(text))
        context.report({
          node: text,
          message: "Use a field. Only a system's legacy.ts reads the sentences of a release.",
        });
    },
  }),
};

const steps = {
  create: (context) => ({
    BinaryExpression(node) {
      if (['===', '!=='].includes(node.operator) && /^[A-Z]\d+$/.test(node.right.value))
        context.report({ node, message: 'Use a property of the step: see api/placement/steps.ts.' });
    },
  }),
};

export default { meta: { name: 'decisions' }, rules: { messages, steps } };
