/** Formats manifests for a person to read and edit. */
import { Document, isCollection, isMap, isScalar, visit, type Node } from 'yaml';

/** The value of this key becomes a comment above its map. */
export const COMMENT = '#';

const MAX_FLOW_CHARACTERS = 100;

export const formatCommented = (objects: readonly object[]): string =>
  objects
    .map((object) => formatDocument(object, (node) => JSON.stringify(node).length < MAX_FLOW_CHARACTERS))
    .join('---\n');

/** The manifest of an action, with one line for each object. */
export const formatObjectList = (items: readonly object[]): string =>
  formatDocument({ apiVersion: 'v1', kind: 'List', items }, (_, depth) => depth > 1);

function formatDocument(object: object, isFlow: (node: Node, depth: number) => boolean): string {
  // kubectl reads YAML 1.1, in which a name such as "no" needs quotes.
  const document = new Document(object, { version: '1.1', aliasDuplicateObjects: false });
  visit(document, {
    Collection(_, node, path) {
      const depth = path.filter(isCollection).length;
      node.flow = depth > 0 && !needsLines(node) && isFlow(node, depth);
      const comment = isMap(node) ? node.get(COMMENT) : undefined;
      if (!isMap(node) || typeof comment !== 'string') return;
      node.delete(COMMENT);
      node.commentBefore = comment.replace(/^/gm, ' ');
    },
  });
  return document.toString({ singleQuote: true, lineWidth: 0 });
}

function needsLines(collection: Node): boolean {
  let found = false;
  visit(collection, (_, node) => {
    found ||= isScalar(node) && (node.value === COMMENT || String(node.value).includes('\n'));
  });
  return found;
}
