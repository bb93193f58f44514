/** The switch Advanced. While it is off, the editor shows the common settings, and the others that the hunt uses. */

import { createContext, use, useEffect, useRef, useState, type ReactNode } from 'preact/compat';
import { editor as editorText } from '../../i18n/console';
import { useProblems } from './forms/problems';
import type { Cursor } from './json';

const KEY = 'cairn.advanced';

export const IsAdvanced = createContext(false);

export interface AdvancedState {
  on: boolean;
  /** The hunt's settings keep it on. */
  required: boolean;
  set: (on: boolean) => void;
}

/** The user's choice applies to all hunts in this browser. */
export function useAdvanced(required: boolean): AdvancedState {
  const [chosen, setChosen] = useState(readChoice);
  // Removing the last advanced setting must not take away the form or the view in which that was done.
  useEffect(() => void (required && setChosen(true)), [required]);

  function set(on: boolean) {
    setChosen(on);
    storeChoice(on);
  }
  return { on: chosen || required, required, set };
}

function readChoice(): boolean {
  try {
    return localStorage.getItem(KEY) === 'true';
  } catch {
    return false;
  }
}

function storeChoice(on: boolean) {
  try {
    localStorage.setItem(KEY, String(on));
  } catch {
    // Without storage, the choice lasts until the page is left.
  }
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
  const troubled = useProblems(of).length > 0;
  const needed = useRef(false);
  needed.current ||= used || troubled;
  return on || needed.current ? <>{children}</> : null;
}
