/** The server's errors and warnings, shown at the fields that they are about. */

import { CircleAlert, TriangleAlert } from 'lucide-preact';
import { createContext, use } from 'preact/compat';
import { frame } from '../../../i18n/console';
import { isUnknownToOldNode, readable } from '../../data/errors';
import type { Check } from '../editor';
import { formatPath, getIn, parsePath, within, type Cursor } from '../json';

export interface Problem {
  path: string;
  detail: string;
  line?: number;
  tone: 'bad' | 'warn';
  /** The error is about a value that has not been entered yet, such as the text of a new choice. */
  blank?: boolean;
}

export function problemsOf(check?: Pick<Check, 'document' | 'errors' | 'warnings'>): Problem[] {
  const isBlank = (path = '') => !!check?.document && (getIn(check.document, parsePath(path)) ?? '') === '';
  return [
    ...(check?.errors ?? []).map((problem) => ({
      path: '',
      ...problem,
      detail: isUnknownToOldNode(problem) ? frame.upgradePending : problem.detail,
      tone: 'bad' as const,
      blank: isBlank(problem.path),
    })),
    ...(check?.warnings ?? []).map((problem) => ({ path: '', ...problem, tone: 'warn' as const })),
  ];
}

export const AllProblems = createContext<Problem[]>([]);

/** Returns the problems of values and, unless `exact`, of everything in them. */
export function useProblems(cursors: Cursor[], exact = false): Problem[] {
  const paths = cursors.map(({ path }) => formatPath(path));
  return use(AllProblems).filter(({ path }) => paths.some((own) => (exact ? path === own : within(path, own))));
}

/** The server's details continue a sentence about the field. */
export function sentence(detail: string): string {
  return readable(detail);
}

export function ProblemIcon({ tone, label }: { tone: Problem['tone']; label?: string }) {
  const Icon = tone === 'bad' ? CircleAlert : TriangleAlert;
  return <Icon className={`editor-problem-icon tone-${tone}`} role={label ? 'img' : undefined} aria-label={label} />;
}

export function Messages({ problems }: { problems: Problem[] }) {
  return problems.map(({ detail, tone, blank }, i) => (
    <p key={i} className={`editor-problem tone-${tone}`} data-blank={blank}>
      <ProblemIcon tone={tone} /> {sentence(detail)}
    </p>
  ));
}

/** The problems of a list or an object as a whole. */
export function GroupProblems({ at }: { at: Cursor }) {
  const problems = useProblems([at], true);
  if (problems.length === 0) return null;
  return (
    <div data-path={formatPath(at.path)} tabIndex={-1}>
      <Messages problems={problems} />
    </div>
  );
}

/** Focuses the field that is nearest to a path: one that has the value, or else a part of it, or else its section. */
export function focusPath(root: HTMLElement, path: string): void {
  const own = (element: HTMLElement) => element.dataset.path ?? '';
  const fields = [...root.querySelectorAll<HTMLElement>('[data-path]')];
  const sections = [...root.querySelectorAll<HTMLElement>('[data-section]')];
  const field =
    fields.filter((element) => within(path, own(element))).sort((a, b) => own(b).length - own(a).length)[0] ??
    fields.find((element) => within(own(element), path)) ??
    sections.find(({ dataset }) => dataset.section!.split(' ').some((outer) => within(path, outer)));
  for (const details of root.querySelectorAll('details')) details.open ||= details.contains(field ?? null);
  field?.focus({ preventScroll: true });
  if (field instanceof HTMLInputElement) field.select();
  field?.scrollIntoView({ block: 'center' });
}
