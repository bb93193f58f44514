/** Links to the documents that the server renders. A test of httpapi/internal/help checks that each one exists. */

import { prefix } from '../../data/page';
import type { Section } from '../frame/sections';

const topics = {
  hunts: 'organize/organizing.md',
  new: 'organize/organizing.md#build',
  build: 'organize/organizing.md#build',
  hide: 'organize/organizing.md#a-hunt-from-hiding-places',
  teams: 'organize/organizing.md#add-teams',
  visits: 'organize/organizing.md#a-trail-for-visitors',
  live: 'organize/organizing.md#run-the-hunt',
  inbox: 'organize/organizing.md#judge-photos-and-answer-questions',
  gallery: 'organize/organizing.md#judge-photos-and-answer-questions',
  prizes: 'organize/results.md#giveaways',
  results: 'organize/organizing.md#present-the-results',
  report: 'organize/results.md#the-report',
  online: 'organize/online.md',
  owners: 'operate/many-organizers.md',
  cluster: 'operate/operations.md#the-cluster-page',
  backups: 'operate/backup.md',
  audit: 'operate/security.md#audit-log',
} satisfies Record<Section | 'new' | 'backups' | 'report', string>;

/** Returns the URL of the help for a page of the console, given as Route.page and Route.rest. */
export function helpUrl(page: string, rest: string[] = []): string {
  const topic = ['cluster/backups', 'results/report'].includes(`${page}/${rest[0]}`) ? rest[0] : page;
  return `${prefix}/docs/${topics[topic as keyof typeof topics] ?? topics.hunts}`;
}

/** Returns the URL for the `runbook` of a warning. */
export const runbookUrl = (path: string) => prefix + path;

/** The script that installs Cairn on a rented server. */
const USER_DATA = 'deploy/user-data.sh';
export const userDataUrl = `${prefix}/docs/${USER_DATA}`;
