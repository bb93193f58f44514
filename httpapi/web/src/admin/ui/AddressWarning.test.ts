import { expect, test } from 'vitest';
import { publicAddress } from './AddressWarning';

test('only a public IP address is offered for a certificate', () => {
  for (const host of ['1.2.3.4', '172.32.0.1', '100.128.0.1'])
    expect(publicAddress(`http://${host}:8080/h/a`)).toBe(host);
  expect(publicAddress('http://[2A00:0::1]:8080')).toBe('2a00::1');
  const others = '10.0.0.1 127.0.0.1 172.31.0.1 192.168.1.2 100.64.0.1 169.254.0.1 [::1] [fd00::1] laptop.local';
  for (const host of others.split(' ')) expect(publicAddress(`http://${host}`), host).toBeUndefined();
});
