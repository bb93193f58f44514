/** The device on which the player app runs in a component test: its connection, position, camera and vibration. */

import { afterEach, beforeEach, vi } from 'vitest';
import { backend } from './backend';
import { advance, SECOND } from './clock';

class Phone {
  /** How often the app has made the phone vibrate. */
  vibrations = 0;
  /** How often the app has asked to keep the screen on. */
  wakeLocks = 0;
  private fix?: GeolocationPosition;
  private readonly watchers = new Map<number, PositionCallback>();
  private watches = 0;

  /** Loses or regains the signal, and waits until the app has reconnected and sent what it can. */
  async setOnline(online: boolean): Promise<void> {
    backend.reachable = online;
    if (!online) backend.closeSockets();
    dispatchEvent(new Event(online ? 'online' : 'offline'));
    await advance(5 * SECOND);
  }

  /** The accuracy is in meters. */
  async moveTo(latitude: number, longitude: number, accuracy = 8): Promise<void> {
    this.fix = { coords: { latitude, longitude, accuracy } } as GeolocationPosition;
    for (const watcher of this.watchers.values()) watcher(this.fix);
    await advance(SECOND);
  }

  /** Takes away what a browser withholds from a page without HTTPS. Call it before the app is opened. */
  withoutHttps(): void {
    vi.stubGlobal('isSecureContext', false);
    Object.assign(navigator, { mediaDevices: undefined });
  }

  readonly geolocation = {
    watchPosition: (watcher: PositionCallback) => {
      const id = ++this.watches;
      this.watchers.set(id, watcher);
      setImmediate(() => this.fix && this.watchers.get(id)?.(this.fix));
      return id;
    },
    clearWatch: (id: number) => void this.watchers.delete(id),
  };
}

/** Each test has a new phone, on which the player has allowed the page to use the position. */
export let phone: Phone;

const devices = () => ({
  geolocation: phone.geolocation,
  permissions: { query: async () => ({ state: 'granted' }) },
  mediaDevices: {},
  vibrate: () => phone.vibrations++,
  wakeLock: { request: async () => void phone.wakeLocks++ },
});

/** jsdom has no pictures. Here every file can be decoded, and every canvas is encoded as the same four bytes. */
function stubPictures(): void {
  const context = { fillRect() {}, drawImage() {} } as unknown as CanvasRenderingContext2D;
  const jpeg = new Blob(['JPEG'], { type: 'image/jpeg' });
  HTMLImageElement.prototype.decode = async () => {};
  vi.spyOn(HTMLCanvasElement.prototype, 'getContext').mockReturnValue(context as never);
  vi.spyOn(HTMLCanvasElement.prototype, 'toBlob').mockImplementation((done) => done(jpeg));
}

beforeEach(() => {
  phone = new Phone();
  vi.stubGlobal('isSecureContext', true);
  Object.assign(navigator, devices());
  stubPictures();
});

// All files of component tests share one window.
afterEach(() => {
  for (const name of Object.keys(devices())) Reflect.deleteProperty(navigator, name);
  Reflect.deleteProperty(HTMLImageElement.prototype, 'decode');
});
