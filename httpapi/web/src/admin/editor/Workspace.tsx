/** The panes of the editor. A wide screen shows the outline, the form and a view; a narrow one shows one of them. */

import { Maximize2, Minimize2 } from 'lucide-preact';
import { lazy, Suspense, useCallback, useLayoutEffect, useRef, useState, useSyncExternalStore } from 'preact/compat';
import { editor as editorText } from '../../i18n/console';
import { Button, IconButton } from '../../ui/Button';
import { Loading } from '../../ui/Empty';
import { navigate } from '../../ui/router';
import { Segmented } from '../../ui/Segmented';
import { usesAdvanced, usesMap, usesUnlocks } from '../data/uses';
import { useRoute } from '../route';
import { IsAdvanced, useAdvanced } from './advanced';
import { focusPath } from './forms/problems';
import { EditedLanguage } from './forms/translation';
import { Inspector } from './Inspector';
import { asText } from './json';
import { languagesOf, withConfirmed } from './languages';
import { Outline } from './Outline';
import { idOf, itemsOf, selectionParameters, type Selection } from './items';
import type { Select, ViewProps } from './view';
import YamlView from './views/YamlView';

const views = {
  map: lazy(() => import('./views/MapView')),
  preview: lazy(() => import('./views/Preview')),
  play: lazy(() => import('./views/PlayView')),
  graph: lazy(() => import('./views/GraphView')),
  yaml: YamlView,
};
type View = keyof typeof views | 'edit';

const wideScreen = matchMedia('(min-width: 75rem)');

function onResize(listener: () => void) {
  wideScreen.addEventListener('change', listener);
  return () => wideScreen.removeEventListener('change', listener);
}

/** The selection and the view are in the URL, so that a reload and the back button work. A link may name a field. */
export function useNavigation(hunt: string) {
  const { query } = useRoute();
  const [focus, setFocus] = useState(() => (query.has('field') ? { path: query.get('field')! } : undefined));
  const go = useCallback(
    (change: (query: URLSearchParams) => void, replace = true) => {
      const next = new URLSearchParams(location.search);
      next.delete('field');
      next.delete('ready');
      change(next);
      navigate(`h/${hunt}/build?${next}`, { replace });
    },
    [hunt],
  );
  const select = useCallback<Select>(
    (selection, { stay, path } = {}) => {
      const opensForm = !stay && !wideScreen.matches;
      go((next) => {
        for (const name of Object.values(selectionParameters)) next.delete(name);
        if (selection) next.set(selectionParameters[selection.list], selection.id);
        if (opensForm) next.set('view', 'edit');
      }, !opensForm);
      if (path !== undefined) setFocus({ path });
    },
    [go],
  );
  const list = (['clues', 'rounds', 'settings'] as const).find((list) => query.has(selectionParameters[list]));
  return {
    selection: list && ({ list, id: query.get(selectionParameters[list])! } as Selection),
    select,
    focus,
    view: query.get('view') ?? '',
    show: (view: View) => go((next) => next.set('view', view)),
  };
}

type Props = Omit<ViewProps, 'select' | 'setLanguage'> & { navigation: ReturnType<typeof useNavigation> };

export function Workspace({ navigation, ...state }: Props) {
  const { document, unparsed } = state;
  const { select, focus, show } = navigation;
  const wide = useSyncExternalStore(onResize, () => wideScreen.matches);
  const [chosen, setLanguage] = useState('');
  const languages = languagesOf(document);
  const language = languages.includes(chosen) ? chosen : (languages[0] ?? '');
  const [expanded, setExpanded] = useState(false);
  const [outdoors] = useState(() => usesMap(document));
  const advanced = useAdvanced(usesAdvanced(document) || unparsed !== undefined);
  const root = useRef<HTMLDivElement>(null);
  // The field may be missing until the next render. A later frame would take the focus from a user who is typing.
  const [revealed, setRevealed] = useState<typeof focus>();
  useLayoutEffect(() => {
    if (!focus) return;
    setExpanded(false);
    // The path of a translation's problem ends with its language.
    setLanguage(languages.find((code) => focus.path.endsWith(`.${code}`)) ?? chosen);
    setRevealed(focus);
  }, [focus]);
  useLayoutEffect(() => revealed && focusPath(root.current!, revealed.path), [revealed]);

  const { list, id } = navigation.selection ?? {};
  const item = list && list !== 'settings' ? itemsOf(document, list).find((item) => idOf(item) === id) : undefined;
  const settings = list === 'settings' || (wide && !item) ? ({ list: 'settings', id: '' } as const) : undefined;
  const selection = item ? navigation.selection : settings;
  const clue = list === 'clues' ? item : undefined;
  const props = {
    ...state,
    selection,
    select,
    setLanguage,
    clue,
    round: asText(clue ? clue.round : item?.id) || undefined,
  };

  // There is one view of the phone. Beside a form it previews the draft, until "Play it yourself" puts the app there.
  const playing = navigation.view === 'play';
  const applies: Record<View, boolean> = {
    edit: !wide,
    map: advanced.on || outdoors || usesMap(document),
    preview: wide ? !playing : advanced.on,
    play: playing || !wide,
    graph: advanced.on || usesUnlocks(document),
    yaml: advanced.on,
  };
  const offered = (Object.keys(applies) as View[]).filter((name) => applies[name]);
  const view = offered.find((name) => name === navigation.view) ?? (outdoors ? 'map' : wide ? 'preview' : 'edit');
  const Shown = view === 'edit' ? undefined : views[view];
  const editing = wide ? !expanded : !Shown;
  // YAML that is not parsed yet would overwrite any other change.
  const locked = unparsed !== undefined;
  const tabs = (
    <Segmented
      label={editorText.views.label}
      options={offered.map((value) => ({ value, label: editorText.views[value] }))}
      value={view}
      onChange={show}
    />
  );
  const issues = state.check?.translations ?? [];
  const confirm = (ids: string[]) => state.editor.edit((draft) => withConfirmed(draft, ids));
  return (
    <EditedLanguage value={{ document, language, issues, confirm }}>
      <div ref={root} className="editor-workspace" data-expanded={expanded}>
        {!wide && tabs}
        {editing && (wide || !selection) && (
          <div className="editor-pane" inert={locked}>
            <Outline {...props} advanced={advanced} />
          </div>
        )}
        {editing && selection && (
          <div className="editor-pane" inert={locked}>
            <IsAdvanced value={advanced.on}>
              <Inspector {...props} onBack={() => select(undefined)} />
            </IsAdvanced>
          </div>
        )}
        {Shown && (
          <div className="editor-pane editor-viewer">
            {wide && (
              <div className="editor-toolbar row">
                {offered.length > 1 ? (
                  <div className="grow">{tabs}</div>
                ) : (
                  <h2 className="grow">{editorText.views[view]}</h2>
                )}
                {playing && <Button onClick={() => show('preview')}>{editorText.play.stop}</Button>}
                <IconButton
                  variant="quiet"
                  icon={expanded ? Minimize2 : Maximize2}
                  label={expanded ? editorText.views.shrink : editorText.views.expand}
                  onClick={() => setExpanded(!expanded)}
                />
              </div>
            )}
            <div className="editor-view" inert={locked && view !== 'yaml'}>
              <Suspense fallback={<Loading />}>
                <Shown {...props} />
              </Suspense>
            </div>
          </div>
        )}
      </div>
    </EditedLanguage>
  );
}
