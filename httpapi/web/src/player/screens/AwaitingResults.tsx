import { t } from '../../i18n';
import { Mark } from '../../ui/Mark';
import { ClueCards } from '../clues/ClueCard';
import { Title } from '../frame/Title';
import { DelayedGuesses, RejectedGuesses } from '../guess/Guesses';
import { usePlay } from '../usePlay';
import './screens.css';

/** Stands in for the results of a team that is done with a test, until the test has ended for all. */
export function AwaitingResults() {
  const { team, clues, finished } = usePlay();
  return (
    <div className="page">
      <div className="hero brand">
        <Mark size={72} />
        <Title>{finished ? t.results.allSaved : t.banner.late}</Title>
        <p className="eyebrow">
          <bdi>{team.name}</bdi>
        </p>
        <p>{t.results.awaited}</p>
      </div>
      <RejectedGuesses />
      <DelayedGuesses />
      <ClueCards clues={clues} />
    </div>
  );
}
