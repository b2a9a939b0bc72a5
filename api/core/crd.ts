import { structuralSchema } from './structural.js';
import type { KindDescriptor } from './kind-descriptor.js';
import type { StructuralSchema } from './structural.js';

/** Returns the OpenAPI schema for a kind's CRD. */
export function kindSchema(row: KindDescriptor): StructuralSchema {
  return {
    type: 'object',
    description: row.description,
    required: ['spec'],
    properties: {
      apiVersion: { type: 'string', description: 'API version of the object.' },
      kind: { type: 'string', description: 'Kind of the object.' },
      metadata: { type: 'object' },
      spec: structuralSchema(row.spec),
      ...(row.status !== undefined && { status: structuralSchema(row.status) }),
    },
  };
}

export function crd(row: KindDescriptor): object {
  const { plural } = row;
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${row.group}` },
    spec: {
      group: row.group,
      scope: row.scope,
      names: {
        kind: row.kind,
        listKind: `${row.kind}List`,
        plural,
        singular: row.kind.toLowerCase(),
        ...(row.shortName !== undefined && { shortNames: [row.shortName] }),
        ...(row.foreign === undefined && { categories: ['dr'] }),
      },
      versions: [
        {
          name: row.version,
          served: true,
          storage: true,
          ...(row.status !== undefined && { subresources: { status: {} } }),
          additionalPrinterColumns: row.columns,
          ...(row.selectable.length > 0 && {
            selectableFields: row.selectable.map((jsonPath) => ({ jsonPath })),
          }),
          schema: { openAPIV3Schema: kindSchema(row) },
        },
      ],
    },
  };
}
