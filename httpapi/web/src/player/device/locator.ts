/** The phone's position. The receiver runs only while a visible screen needs it, because it drains the battery. */

import { Cell, type Observable } from '../../data/observable';
import { t } from '../../i18n';
import type { Position } from '../data';
import { UserError } from '../errors';

export const DEFAULT_MAX_ACCURACY_M = 50;
/** A fix this good is sent at once. An acceptable one that is worse waits SETTLE_MS for a better one. */
const GOOD_ACCURACY_M = 20;
export const SETTLE_MS = 3000;
export const ACQUIRE_TIMEOUT_MS = 15_000;
/** A fix worse than this means that precise location is off; iPhones then report 1 to 10 km. */
export const COARSE_ACCURACY_M = 1000;
/** How long the last fix is still displayed after the receiver stops. It is never sent. */
const DISPLAY_MS = 30_000;

export type LocatorError = keyof typeof t.position.errors;

export type Receiver = Pick<Geolocation, 'watchPosition' | 'clearWatch'>;

export interface LocatorState {
  /** Whether the position can be watched without a permission prompt that the player did not ask for. */
  allowed: boolean;
  fix?: Position;
  error?: LocatorError;
}

export class Locator {
  readonly state = new Cell<LocatorState>({ allowed: false });
  private users = 0;
  private visible = true;
  private watchId?: number;
  private expiry?: ReturnType<typeof setTimeout>;

  /** The geolocation is absent on a page that is not served over HTTPS. */
  constructor(private readonly geolocation?: Receiver) {}

  /** Lets screens watch the position from now on. The browser may ask for permission. */
  allow(): void {
    this.state.set({ allowed: true, fix: this.state.get().fix });
    this.restart();
  }

  setVisible(visible: boolean): void {
    this.visible = visible;
    // The phone may be carried anywhere before the page is shown again.
    if (!visible) this.state.set({ allowed: this.state.get().allowed });
    this.restart();
  }

  /** Keeps the state current until the returned function is called. */
  watch(): () => void {
    if (++this.users === 1) this.restart();
    return () => {
      if (--this.users === 0) this.restart();
    };
  }

  /** Resolves with a fix that was measured after the call and is accurate enough. It rejects with a UserError. */
  async acquire(maxAccuracy = DEFAULT_MAX_ACCURACY_M): Promise<Position> {
    // Restarting the watch, which takes no cached fix, proves freshness. A fix's timestamp does not: it is by
    // another clock on some phones.
    this.state.set({ allowed: true });
    const best = bestFix(this.state, maxAccuracy);
    const running = this.users > 0;
    const stop = this.watch();
    if (running) this.restart();
    return best.finally(stop);
  }

  private restart(): void {
    if (this.watchId !== undefined) this.geolocation?.clearWatch(this.watchId);
    this.watchId = undefined;
    clearTimeout(this.expiry);
    const expire = () => this.state.set({ ...this.state.get(), fix: undefined });
    this.expiry = setTimeout(expire, DISPLAY_MS);
    if (this.users === 0 || !this.visible) return;
    if (!this.geolocation) return this.state.set({ allowed: false, error: 'insecure' });
    this.watchId = this.geolocation.watchPosition(
      ({ coords }) => {
        clearTimeout(this.expiry);
        const fix = { lat: coords.latitude, lon: coords.longitude, accuracy_m: coords.accuracy };
        this.state.set({ allowed: true, fix });
      },
      ({ code, PERMISSION_DENIED }) => {
        const denied = code === PERMISSION_DENIED;
        this.state.set({ allowed: !denied, error: denied ? 'denied' : 'unavailable' });
      },
      { enableHighAccuracy: true, maximumAge: 0 },
    );
  }
}

/** Collects fixes until one is good, an acceptable one has settled, or the time is up. */
function bestFix(state: Observable<LocatorState>, maxAccuracy: number): Promise<Position> {
  return new Promise((resolve, reject) => {
    let best: Position | undefined;
    let timer = setTimeout(finish, ACQUIRE_TIMEOUT_MS);
    const unsubscribe = state.subscribe(() => {
      const { fix, error } = state.get();
      if (error === 'denied' || error === 'insecure') return finish();
      if (!fix && !error) best = undefined; // the page was hidden
      if (!fix || fix.accuracy_m > maxAccuracy) return;
      if (!best) {
        clearTimeout(timer);
        timer = setTimeout(finish, SETTLE_MS);
      }
      if (!best || fix.accuracy_m <= best.accuracy_m) best = fix;
      if (fix.accuracy_m <= GOOD_ACCURACY_M) finish();
    });
    function finish() {
      clearTimeout(timer);
      unsubscribe();
      if (best) resolve(best);
      else reject(new UserError(t.position.errors[diagnose(state.get())]));
    }
  });
}

function diagnose({ fix, error }: LocatorState): LocatorError {
  if (!fix) return error ?? 'unavailable';
  return fix.accuracy_m >= COARSE_ACCURACY_M ? 'coarse' : 'poor';
}
