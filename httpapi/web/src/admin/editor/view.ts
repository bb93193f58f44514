/** What the Workspace passes to each of its panes. */

import type { Editor, EditorState } from './editor';
import type { Problem } from './forms/problems';
import type { Selection } from './items';
import type { JsonObject } from './json';

/** Selects an item. A narrow screen then shows its form, unless `stay` is set. The field at `path` gets the focus. */
export type Select = (selection: Selection | undefined, options?: { stay?: boolean; path?: string }) => void;

export interface ViewProps extends EditorState {
  hunt: string;
  editor: Editor;
  /** The draft in force, with the values of its defaults. */
  document: JsonObject;
  /** The draft as it is saved. */
  written: JsonObject;
  /** The draft equals the stored hunt. */
  saved: boolean;
  problems: Problem[];
  selection?: Selection;
  /** The selected clue. */
  clue?: JsonObject;
  /** The round that a new clue joins. */
  round?: string;
  select: Select;
  /** Chooses the language being edited. */
  setLanguage: (language: string) => void;
}
