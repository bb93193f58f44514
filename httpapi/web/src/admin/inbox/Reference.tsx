import { t } from '../../i18n';
import { inbox as text } from '../../i18n/console';
import { Chip } from '../../ui/Callout';
import { Markdown } from '../../ui/Markdown';
import type { Detail } from './items';
import { Age } from './Queue';

/** What a judge compares an item with: the clue's text, and what the team has tried. */
export function Reference({ detail: { reference, guesses, clue } }: { detail: Detail }) {
  if (!reference && guesses.length === 0) return null;
  return (
    <div className="inbox-reference">
      {reference && (
        <div>
          <h3>
            {text.clue} {reference.points > 0 && <Chip tone="accent">{t.common.points({ n: reference.points })}</Chip>}
          </h3>
          {reference.prompt && <Markdown text={reference.prompt} />}
        </div>
      )}
      {reference?.solution && (
        <div>
          <h3>{text.solution}</h3>
          <Markdown text={reference.solution} />
        </div>
      )}
      {!!reference?.hints.length && (
        <div>
          <h3>{text.hints}</h3>
          {reference.hints.map((hint, i) => (
            <Markdown key={i} text={hint} />
          ))}
        </div>
      )}
      {guesses.length > 0 && (
        <div>
          <h3>{clue ? text.guesses : text.wrongGuesses}</h3>
          <ul className="plain divided">
            {guesses.map(({ seq, at, answer, media, ...guess }) => (
              <li key={seq} className="inbox-guess">
                <bdi className={answer && 'mono'}>{answer ?? (media ? text.photo : text.checkIn)}</bdi>
                <span className="facts">
                  {!clue && <span>{guess.clue}</span>}
                  <Age at={at} />
                </span>
              </li>
            ))}
          </ul>
        </div>
      )}
    </div>
  );
}
