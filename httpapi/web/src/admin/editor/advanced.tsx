/** The switch Advanced. While it is off, the editor shows the common settings, and the others that the hunt uses. */

import { createContext, use, useEffect, useRef, useState, type ReactNode } from 'preact/compat';
import { useObservable } from '../../data/live';
import { editor as editorText } from '../../i18n/console';
import { advancedChoice } from '../data/advanced';
import { useProblems } from './forms/problems';
import { formatPath, type Cursor } from './json';

export const IsAdvanced = createContext(false);

export interface AdvancedState {
  on: boolean;
  /** The hunt's settings keep it on. */
  required: boolean;
  set: (on: boolean) => void;
}

export function useAdvanced(required: boolean): AdvancedState {
  const chosen = useObservable(advancedChoice);
  // Removing the last advanced setting must not take away the form or the view in which that was done.
  const [wasRequired, setWasRequired] = useState(false);
  useEffect(() => void (required && setWasRequired(true)), [required]);

  function set(on: boolean) {
    setWasRequired(false);
    advancedChoice.set(on);
  }
  return { on: chosen || required || wasRequired, required, set };
}

export function AdvancedSwitch({ on, required, set }: AdvancedState) {
  return (
    <label className="editor-switch">
      <span className="grow">
        {editorText.advanced.label}
        {required && <span className="muted small"> {editorText.advanced.required}</span>}
      </span>
      <input
        type="checkbox"
        // oxlint-disable-next-line jsx-a11y/role-has-required-aria-props -- a native checkbox reports its own state
        role="switch"
        checked={on}
        disabled={required}
        onChange={(event) => set(event.currentTarget.checked)}
      />
    </label>
  );
}

interface Props {
  /** The values that it edits. It is shown if one of them is set, or has a problem. */
  of: Cursor[];
  /** Replaces the test whether a value is set. */
  used?: boolean;
  children: ReactNode;
}

/** Fields that few hunts need. Once the hunt has used them they stay, so that emptying one does not remove it. */
export function Advanced({ of, used = of.some(({ value }) => value !== undefined), children }: Props) {
  const on = use(IsAdvanced);
  const hasLayout = !!use(OfferedPaths);
  const troubled = useProblems(of).length > 0;
  const needed = useRef(false);
  needed.current ||= used || troubled;
  if (!on && !hasLayout && !needed.current) return null;
  return (
    <Offered group of={of}>
      {children}
    </Offered>
  );
}

/** The paths to which the hunt's occasion limits a form, if it does. */
export const OfferedPaths = createContext<string[] | undefined>(undefined);

const isWithin = (path: string, parent: string) => `${path}.`.replaceAll('[', '.').startsWith(`${parent}.`);

/**
 * Hides a field that the occasion does not offer, or a group of fields of which it offers none. A value with a problem
 * is always shown, with all of its fields, and stays while it is being corrected.
 */
export function Offered({ of, group, children }: { of: Cursor[]; group?: boolean; children: ReactNode }) {
  const offered = use(OfferedPaths);
  const troubled = useProblems(of).length > 0;
  const needed = useRef(false);
  needed.current ||= troubled;

  const isOffered = (path: string) => offered!.some((each) => isWithin(path, each) || (group && isWithin(each, path)));
  if (offered && !needed.current && !of.some(({ path }) => isOffered(formatPath(path)))) return null;
  return <OfferedPaths value={needed.current ? undefined : offered}>{children}</OfferedPaths>;
}
