// Enforces `import-boundaries.js` as lint rules, so that the editor shows a violation on the line of the import.
import { join, relative, sep } from 'node:path';
import { SPECIFIER_RULES, explainForbiddenImport } from '../../import-boundaries.js';

const ROOT = join(import.meta.dirname, '../..');
const pathFromRoot = (path) => relative(ROOT, path).split(sep).join('/');

/** Checks imports of other files: `import`, `export … from` and `import()`, of both values and types. */
const folders = {
  create(context) {
    const from = pathFromRoot(context.filename);
    const check = ({ source }) => {
      if (typeof source?.value !== 'string' || !source.value.startsWith('.')) return;
      const to = pathFromRoot(join(context.filename, '..', source.value)).replace(/\.js$/, '.ts');
      const message = explainForbiddenImport(from, to);
      if (message !== undefined) context.report({ node: source, message });
    };
    return {
      ImportDeclaration: check,
      ExportNamedDeclaration: check,
      ExportAllDeclaration: check,
      ImportExpression: check,
      TSImportType: check,
    };
  },
};

/**
 * Checks import specifiers as written, including packages. `import()` is exempt, because it loads nothing at startup.
 */
const specifiers = {
  create(context) {
    const from = pathFromRoot(context.filename);
    if (from.endsWith('.test.ts')) return {};
    const tables = SPECIFIER_RULES.filter(({ files, except }) => files.test(from) && !except.includes(from));
    const check = ({ source, importKind, exportKind }) => {
      if (typeof source?.value !== 'string') return;
      const typeOnly = (importKind ?? exportKind) === 'type';
      for (const { imports, types, message } of tables) {
        if ((types || !typeOnly) && !imports.test(source.value)) context.report({ node: source, message });
      }
    };
    return { ImportDeclaration: check, ExportNamedDeclaration: check, ExportAllDeclaration: check };
  },
};

/** In the hub agent, only one file may delete objects. */
const deletes = {
  create(context) {
    if (pathFromRoot(context.filename) === 'components/migration/hub-agent/removal.ts') return {};
    const report = (node) =>
      context.report({ node, message: 'Delete through components/migration/hub-agent/removal.ts.' });
    return {
      MemberExpression(node) {
        const owner = node.object.name ?? node.object.property?.name;
        if (owner === 'kube' && (node.property.name ?? node.property.value) === 'delete') report(node);
      },
      Literal(node) {
        if (node.value === 'DELETE') report(node);
      },
    };
  },
};

export default { meta: { name: 'boundaries' }, rules: { folders, specifiers, deletes } };
