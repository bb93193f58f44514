/** The field for a text that players read. */

import { Bold, CodeXml, Italic } from 'lucide-preact';
import { use, useLayoutEffect, useRef, useState, type ReactNode } from 'preact/compat';
import { editor as editorText } from '../../../i18n/console';
import { IconButton } from '../../../ui/Button';
import { fromMarkdown, toggleStyle, toMarkdown, type Style } from '../../data/typed';
import { IsAdvanced } from '../advanced';
import { TranslatedArea, type FieldProps } from './fields';
import { useTranslation, type Translation } from './translation';

const words = editorText.format;

/** A text without uploads. */
export function PlayerText(props: FieldProps) {
  const translation = useTranslation(props.at);
  return <FormattedArea {...props} at={translation.at} translation={translation} />;
}

interface Props extends FieldProps {
  translation: Translation;
  /** Further buttons. */
  tools?: ReactNode;
}

/** Edits Markdown in its typed form. A text that has none, such as one with a table, is edited as Markdown. */
export function FormattedArea({ at, translation, hint, tools, ...field }: Props) {
  const advanced = use(IsAdvanced);
  const root = useRef<HTMLDivElement>(null);

  // Markdown drops the spaces and empty lines at the end, so the typed text is kept while it stands for the value.
  const known = useRef<{ source?: string; typed?: string }>({});
  if (known.current.source !== at.text) known.current = { source: at.text, typed: fromMarkdown(at.text) };
  const { typed } = known.current;
  const [, setEdits] = useState(0);
  function type(text: string) {
    known.current = { source: toMarkdown(text), typed: text };
    at.type(known.current.source || undefined);
    setEdits((n) => n + 1);
  }

  // The field must not change its form while the user types, so only the button ends the editing of Markdown.
  const [chosen, choose] = useState(false);
  const asSource = chosen || typed === undefined;
  useLayoutEffect(() => choose(asSource), [asSource]);

  const [selection, select] = useState<{ from: number; to: number }>();
  const area = () => root.current!.querySelector('textarea')!;
  useLayoutEffect(() => {
    if (!selection) return;
    area().focus();
    area().setSelectionRange(selection.from, selection.to);
  }, [selection]);
  function apply(style: Style) {
    const { text, ...range } = toggleStyle(typed!, [area().selectionStart, area().selectionEnd], style);
    type(text);
    select(range);
  }

  return (
    <div ref={root} className="editor-markdown">
      <TranslatedArea
        {...field}
        at={asSource ? at : at.with(typed, (text) => type((text as string | undefined) ?? ''))}
        translation={{ ...translation, display: (text) => fromMarkdown(text) ?? text }}
        hint={asSource ? words.sourceHelp : hint}
      />
      <div className="row wrap">
        {!asSource && <IconButton variant="quiet" icon={Bold} label={words.bold} onClick={() => apply('b')} />}
        {!asSource && <IconButton variant="quiet" icon={Italic} label={words.italic} onClick={() => apply('i')} />}
        {(advanced || asSource) && (
          <IconButton
            variant="quiet"
            icon={CodeXml}
            label={words.source}
            aria-pressed={asSource}
            disabled={typed === undefined}
            onClick={() => choose(!asSource)}
          />
        )}
        {tools}
      </div>
    </div>
  );
}
