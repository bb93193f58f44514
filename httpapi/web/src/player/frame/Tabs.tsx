import { Camera, Compass, Flag, Map, Megaphone, Tent, Trophy, Users, type LucideIcon } from 'lucide-preact';
import { format, t } from '../../i18n';
import { Link, usePath } from '../../ui/router';
import { placeOf } from '../clues/summary';
import { useUnread } from '../screens/Messages';
import { usePlay } from '../usePlay';

export function Tabs() {
  const { phase, hunt, team, clues, notices } = usePlay();
  const { unread } = useUnread();
  const isParty = hunt.occasion === 'party';
  const [section = ''] = usePath().split('/');
  const current = ['map', 'album', 'leaderboard', 'messages', 'team'].includes(section) ? section : '';

  const tab = (to: string, Icon: LucideIcon, label: string, badge = 0) => (
    <Link to={to} aria-current={to === current ? 'page' : undefined}>
      <Icon />
      {label}
      {badge > 0 && (
        <>
          <span className="badge" aria-hidden="true">
            {format.number(badge)}
          </span>
          <span className="visually-hidden"> {t.tabs.unread({ n: badge })}</span>
        </>
      )}
    </Link>
  );
  return (
    <nav className="tabs" aria-label={t.tabs.label}>
      {phase === 'lobby' && tab('', Tent, t.tabs.lobby)}
      {(phase === 'playing' || phase === 'paused') && tab('', Compass, t.tabs.clues)}
      {phase === 'ended' && tab('', Flag, t.tabs.results)}
      {(hunt.map || clues.some(placeOf)) && tab('map', Map, t.tabs.map)}
      {hunt.privacy?.album && phase !== 'lobby' && tab('album', Camera, t.tabs.album)}
      {hunt.leaderboard !== 'none' && tab('leaderboard', Trophy, t.tabs.leaderboard)}
      {(!isParty || notices.length > 0) && tab('messages', Megaphone, t.tabs.messages, unread.length)}
      {!isParty && tab('team', Users, team.visitor ? t.visit.tab : t.tabs.team)}
    </nav>
  );
}
