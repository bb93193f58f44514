import type L from 'leaflet';
import { ImageUp, MapPin, Pencil, Scaling } from 'lucide-preact';
import { use, useState } from 'preact/compat';
import { editor as editorText } from '../../../i18n/console';
import { boundsOf, showPlan } from '../../../map/background';
import { MapCanvas, MapControls } from '../../../map/canvas';
import { BackgroundLayer } from '../../../map/layers';
import { fromPlan, onPlan } from '../../../map/picture';
import { Button } from '../../../ui/Button';
import { MediaUrl } from '../../../ui/MediaUrl';
import { Menu, Select } from '../../ui';
import { UploadButton } from '../forms/media';
import { clueNumbers, groups, idOf, mapItems, newId, titleOf } from '../items';
import { asObject, type JsonObject } from '../json';
import { backgroundOf, planPointOf } from '../places';
import { addStop, placeStop, stopKinds, type StopKind } from '../placing';
import { awaitsCheckIn } from '../review';
import type { ViewProps } from '../view';
import { MAX_LABELS, Pin, useTap } from './layers';

const waitsForAlignment = (clue: JsonObject) => awaitsCheckIn(clue) && !!planPointOf(clue);

/** A drawing without coordinates, on which clues are placed by a tap. */
export function PlanView(props: ViewProps & { plan: string; onAlign: () => void }) {
  const { editor, document, clue: selected, round, select, plan, onAlign } = props;
  const mediaUrl = use(MediaUrl);
  const [map, setMap] = useState<L.Map>();
  const [kind, setKind] = useState<StopKind>('code');
  /** The selected clue that stays without a place, so that a tap adds a station. */
  const [skipped, setSkipped] = useState<string>();
  const background = backgroundOf(document);
  const clues = groups(document).flatMap((group) => group.clues);
  const numbers = clueNumbers(document);
  const labeled = clues.filter(planPointOf).length <= MAX_LABELS;
  const unplaced = selected && !planPointOf(selected) ? selected : undefined;
  const target = unplaced && skipped !== idOf(unplaced) ? unplaced : undefined;
  const onSelect = (id: string) => select({ list: 'clues', id }, { stay: true });

  function setUp(map: L.Map) {
    showPlan(map);
    setMap(map);
  }
  function move(id: string, to: L.LatLng, source?: string) {
    editor.edit((latest) => placeStop(latest, id, fromPlan(to)), source);
  }
  /** Adds a station, or places the selected clue. */
  function drop(at: L.LatLng) {
    if (target) return move(idOf(target), at);
    const id = newId('clue');
    editor.edit((latest) => addStop(latest, { id, round }, kind, fromPlan(at)));
    onSelect(id);
  }
  function keepCodes() {
    const confirmed = (clue: JsonObject) => (waitsForAlignment(clue) ? { ...clue, review: undefined } : clue);
    editor.edit((latest) => mapItems(latest, 'clues', confirmed));
  }
  useTap(map, (at) => boundsOf(background)!.contains(at) && drop(at));

  const options = stopKinds(document, true).map((value) => ({ value, label: editorText.map.kinds[value] }));
  return (
    <div className="editor-map-view">
      <div className="editor-toolbar row">
        <div className="grow editor-map-kind">
          <Select compact label={editorText.map.kind} options={options} value={kind} onChange={setKind} />
        </div>
        <UploadButton
          picture
          icon={ImageUp}
          label={editorText.map.replacePlan}
          onUploaded={(image) => editor.edit((latest) => ({ ...latest, map: { ...asObject(latest.map), image } }))}
        />
        <Menu
          label={editorText.map.more}
          items={[
            !!map && { label: editorText.map.addAtCenter, icon: MapPin, onSelect: () => drop(map.getCenter()) },
            { label: editorText.map.align, icon: Scaling, onSelect: onAlign },
          ]}
        />
      </div>
      <div className="map editor-map" data-adding>
        <MapCanvas label={editorText.map.title} plan={mediaUrl(plan)} onCreate={setUp} />
        {map && (
          <>
            <BackgroundLayer allowed map={map} source={background} urlOf={mediaUrl} />
            {clues.map((clue) => {
              const at = onPlan(planPointOf(clue));
              return (
                at && (
                  <Pin
                    key={idOf(clue)}
                    {...{ map, clue, at, labeled, onSelect }}
                    title={titleOf(clue, document)}
                    number={numbers.get(idOf(clue))}
                    selected={clue === selected}
                    onMove={(to, source) => move(idOf(clue), to, source)}
                  />
                )
              );
            })}
            <MapControls map={map} onFit={() => showPlan(map)} />
          </>
        )}
      </div>
      <div className="editor-map-status row wrap small" role="status">
        <span className="grow muted">
          {target ? editorText.map.tapToPlace({ title: titleOf(target, document) }) : editorText.map.tap}
        </span>
        {selected && !unplaced && (
          <Button className="editor-narrow" icon={Pencil} onClick={() => select({ list: 'clues', id: idOf(selected) })}>
            {editorText.map.edit}
          </Button>
        )}
        {unplaced && (
          <Button icon={MapPin} onClick={() => setSkipped(target && idOf(target))}>
            {target ? editorText.map.addInstead : editorText.map.place}
          </Button>
        )}
      </div>
      {clues.some(waitsForAlignment) && (
        <div className="editor-map-status row wrap small">
          <strong className="grow">{editorText.map.needsAlignment}</strong>
          <Button icon={Scaling} onClick={onAlign}>
            {editorText.map.align}
          </Button>
          <Button onClick={keepCodes}>{editorText.map.useCodes}</Button>
        </div>
      )}
    </div>
  );
}
