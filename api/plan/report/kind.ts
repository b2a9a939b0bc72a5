import type { KindDescriptor, PrinterColumn } from '../../core/kind-descriptor.js';
import { reportSpecSchema } from '../schema/report.js';
import { REPORT_KIND_NAME } from './names.js';

const specColumn = (name: string, field: string, description: string): PrinterColumn => ({
  name,
  type: 'string',
  jsonPath: `.spec.${field}`,
  description,
});

export const REPORT_KIND: KindDescriptor = {
  ...REPORT_KIND_NAME,
  description: 'The signed report of one run of a DRPlan. It outlives the execution.',
  spec: reportSpecSchema,
  columns: [
    specColumn('Plan', 'planRef', 'The plan'),
    specColumn('Execution', 'executionName', 'The execution'),
    specColumn('Run-Mode', 'runMode', 'Planned, Emergency or Drill'),
    specColumn('Phase', 'phase', 'Succeeded, Failed or Cancelled'),
    {
      name: 'Age',
      type: 'date',
      jsonPath: '.metadata.creationTimestamp',
      description: 'Time since creation',
    },
    { ...specColumn('Key', 'keyId', 'ID of the signing key'), priority: 1 },
  ],
  reviewed: false,
  access: [
    {
      role: 'bridge',
      verbs: ['get', 'list', 'create', 'delete'],
      why: 'Stores the reports of runs, and deletes those beyond spec.report.keep.',
    },
    ...(['view', 'operator', 'driller'] as const).map((role) => ({ role, verbs: ['get', 'list', 'watch'] })),
  ],
  selectable: ['.spec.planRef', '.spec.executionName'],
};
