/** Where each application runs and whether it can move, which printer columns cannot show (O10.18). */
import { APPLICATION_KIND_NAME } from '../../../../api/plan/application/names.js';
import type { DRApplication } from '../../../../api/plan/application/schema.js';
import type { ApplicationSummary } from '../../../../api/plan/application/sites.js';
import { summarizeApplication } from '../../../../api/plan/application/summary.js';
import type { TopicMessage } from '../../protocol.js';
import { followCollection, toCollection } from '../cluster/follow.js';
import { notFound } from '../http.js';
import { shorten, toRowMessage, type TopicRequest } from './source.js';

function toRow(application: DRApplication): [string, ApplicationSummary] {
  const summary = summarizeApplication(application);
  return [
    application.metadata.uid ?? '',
    { ...summary, message: summary.message && shorten(summary.message) },
  ];
}

export function requireApplications({ location }: TopicRequest): void {
  if (location.kind.kind !== APPLICATION_KIND_NAME.kind)
    throw notFound('Only applications have this topic. Correct the address.');
}

export async function* streamApplications(request: TopicRequest): AsyncGenerator<TopicMessage> {
  requireApplications(request);
  const { user, location, signal } = request;
  for await (const change of followCollection(user.api, toCollection(location.collection, toRow), signal))
    yield toRowMessage(change);
}
