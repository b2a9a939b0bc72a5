import { structuralSchema } from './structural.js';
import type { KindDescriptor } from '../kind-descriptor.js';
import type { StructuralSchema } from './structural.js';

/** Returns the OpenAPI schema for a kind's CRD. */
export function kindSchema(descriptor: KindDescriptor): StructuralSchema {
  return {
    type: 'object',
    description: descriptor.description,
    required: ['spec'],
    properties: {
      apiVersion: { type: 'string', description: 'API version of the object.' },
      kind: { type: 'string', description: 'Kind of the object.' },
      metadata: { type: 'object' },
      spec: structuralSchema(descriptor.spec),
      ...(descriptor.status !== undefined && { status: structuralSchema(descriptor.status) }),
    },
  };
}

export function buildCrd(descriptor: KindDescriptor): object {
  const { plural } = descriptor;
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${descriptor.group}` },
    spec: {
      group: descriptor.group,
      scope: descriptor.scope,
      names: {
        kind: descriptor.kind,
        listKind: `${descriptor.kind}List`,
        plural,
        singular: descriptor.kind.toLowerCase(),
        ...(descriptor.shortName !== undefined && { shortNames: [descriptor.shortName] }),
        ...(descriptor.foreign === undefined && { categories: ['dr'] }),
      },
      versions: [
        {
          name: descriptor.version,
          served: true,
          storage: true,
          ...(descriptor.status !== undefined && { subresources: { status: {} } }),
          additionalPrinterColumns: descriptor.columns,
          ...(descriptor.selectable.length > 0 && {
            selectableFields: descriptor.selectable.map((jsonPath) => ({ jsonPath })),
          }),
          schema: { openAPIV3Schema: kindSchema(descriptor) },
        },
      ],
    },
  };
}
