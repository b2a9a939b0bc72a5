/** Decides which applications `drover init` writes, and what the directory already has of each. */
import { listPages } from '../../../../kube/pages.js';
import { errorMessage } from '../../../../api/core/errors.js';
import { joinName } from '../../../../api/plan/application/moves.js';
import { APPLICATION_TYPE } from '../../../../api/plan/application/names.js';
import type { DRApplication } from '../../../../api/plan/application/schema.js';
import type { KubeObject } from '../../../../kube/object.js';
import { CliError, usageError } from '../../core/cli-error.js';
import { ACCOUNT_NAMESPACE } from '../join/account.js';
import { convertGeneratedPlans, type Conversion } from './convert.js';
import { findFileOf, listObjectsOf, type Directory } from './directory.js';
import type { Site, Sites } from './sites.js';

export interface Target {
  /** With all its namespaces. */
  application: DRApplication;
  /** The object in the directory, if it has the application. */
  stored?: DRApplication;
  conversion?: Conversion | undefined;
}

const SYSTEM_NAMESPACE = /^(kube|openshift)(-|$)/;
const LIST_MS = 30_000;

/** Without a selector, it leaves out the namespaces of Kubernetes, OpenShift and Drover. */
export async function listNamespaces(
  { kube, context }: Site,
  { selector, systemNamespace }: { selector: string | undefined; systemNamespace: string },
): Promise<string[]> {
  const names: string[] = [];
  const options = { labelSelector: selector, metadataOnly: true, timeoutMs: LIST_MS };
  try {
    for await (const { items } of listPages<KubeObject>(
      kube,
      { apiVersion: 'v1', kind: 'Namespace' },
      options,
    ))
      names.push(
        ...items.flatMap(({ metadata }) => (metadata.deletionTimestamp === undefined ? metadata.name : [])),
      );
  } catch (error) {
    throw new CliError(`cannot list the namespaces of context "${context}": ${errorMessage(error)}`, {
      cause: error,
    });
  }
  if (selector === undefined)
    return names.filter(
      (name) => !SYSTEM_NAMESPACE.test(name) && ![systemNamespace, ACCOUNT_NAMESPACE].includes(name),
    );
  if (names.length > 0) return names;
  throw new CliError(`context "${context}" has no namespace with the labels ${selector}`, {
    hints: ['the selector applies to the labels of the Namespace objects; nothing was written'],
  });
}

/**
 * @param namespaces those of one application, which is named after the first unless the directory has it
 * @param home the value of `-n`
 */
export function findTarget(
  directory: Directory,
  namespaces: readonly string[],
  { sites, home }: { sites: Sites; home: string | undefined },
): Target {
  const [name = ''] = namespaces;
  const known: Target[] = [
    ...listObjectsOf<DRApplication>(directory, APPLICATION_TYPE.kind)
      .filter(({ spec }) => spec.namespaces.some((one) => namespaces.includes(one)))
      .map((stored) => ({ application: stored, stored })),
    ...namespaces.flatMap((one) => {
      const conversion = convertGeneratedPlans(directory, one);
      return conversion === undefined ? [] : { application: conversion.application, conversion };
    }),
  ];
  if (known.length > 1)
    throw new CliError(
      `${directory.path} has the namespaces ${namespaces.join(', ')} in ${known.map(({ application }) => `"${application.metadata.name}"`).join(' and ')}`,
      { hints: ['a namespace belongs to one application, so remove the others first; nothing was written'] },
    );
  const created = {
    ...APPLICATION_TYPE,
    metadata: { name, namespace: home ?? joinName(name, 'dr') },
    spec: { serviceAccountName: joinName(name, 'dr'), namespaces: [], sites: sites.map((site) => site.name) },
  };
  const target: Target = known[0] ?? { application: created };
  const { metadata, spec } = target.application;
  if (home !== undefined && (metadata.namespace ?? home) !== home)
    throw usageError(
      `-n is ${home}, but ${findFileOf(directory, target.stored ?? target.conversion?.replaced[0] ?? {})?.name} has "${metadata.name}" in namespace ${metadata.namespace}`,
      'omit -n, or use another directory',
    );
  const all = [...new Set([...spec.namespaces, ...namespaces])];
  return { ...target, application: { ...target.application, spec: { ...spec, namespaces: all } } };
}
