import { Download } from 'lucide-preact';
import { useRef } from 'preact/compat';
import { editor as editorText } from '../../../i18n/console';
import { IconButton } from '../../../ui/Button';
import { saveFile } from '../../data';
import { attempt } from '../../ui';
import { allCodes } from '../codes';
import { ProblemIcon } from '../forms/problems';
import { validate } from '../server';
import type { ViewProps } from '../view';

/** The draft as a hunt file. Code editors for the web inject styles, which the page's policy forbids. */
export default function YamlView({ hunt, editor, written, defaults, unparsed, check, problems }: ViewProps) {
  const area = useRef<HTMLTextAreaElement>(null);
  const text = unparsed ?? check?.yaml ?? '';
  // Typing into the text of an earlier document would revert the change since.
  const outdated = unparsed === undefined && check?.document !== written;
  const lines = text.split('\n');

  async function download() {
    // The text has markers in place of long lists of codes. And a new hunt that is made from the file of an older hunt
    // plays like it only if the file states the version of its defaults.
    const stated = { ...written, defaults: written.defaults ?? defaults?.defaults };
    const isComplete =
      unparsed !== undefined || (allCodes(written).length === 0 && stated.defaults === written.defaults);
    saveFile(`${hunt}.yaml`, new Blob([isComplete ? text : ((await validate(stated)).yaml ?? text)]));
  }

  function goTo(line: number) {
    const start = lines.slice(0, line - 1).reduce((sum, { length }) => sum + length + 1, 0);
    area.current!.focus({ preventScroll: true });
    area.current!.setSelectionRange(start, start + (lines[line - 1]?.length ?? 0));
    area
      .current!.parentElement!.querySelector(`[data-line="${line}"]`)
      ?.scrollIntoView({ block: 'center', inline: 'start' });
  }
  return (
    <div className="editor-yaml-view">
      <div className="editor-toolbar row">
        <p className="grow muted small">{editorText.yaml.help}</p>
        <IconButton icon={Download} label={editorText.yaml.download} onClick={() => attempt(download)} />
      </div>
      <div className="editor-yaml" dir="ltr">
        <div className="editor-yaml-sheet">
          <pre aria-hidden="true">{lines.map((_, i) => i + 1).join('\n')}</pre>
          {problems.map(
            ({ line, tone }, i) =>
              line && <mark key={i} className={`tone-${tone}`} data-line={line} style={{ '--line-number': line }} />,
          )}
          <textarea
            ref={area}
            aria-label={editorText.yaml.label}
            aria-invalid={problems[0]?.tone === 'bad'}
            wrap="off"
            rows={lines.length + 1}
            style={{ minWidth: `${lines.reduce((most, { length }) => Math.max(most, length), 0) + 4}ch` }}
            readOnly={outdated}
            spellcheck={false}
            autoCapitalize="none"
            autoCorrect="off"
            value={text}
            onChange={(event) => editor.editYaml(event.currentTarget.value)}
          />
        </div>
      </div>
      {problems.length > 0 && (
        <ul className="plain editor-notes-bar" aria-label={editorText.problems.title}>
          {problems.map(({ line = 1, path, detail, tone }, i) => (
            <li key={i}>
              <button type="button" className="editor-problem-link" onClick={() => goTo(line)}>
                <ProblemIcon tone={tone} />
                <span>
                  <strong>{editorText.yaml.line({ n: line })}</strong> {path && `${path}: `}
                  {detail}
                </span>
              </button>
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}
