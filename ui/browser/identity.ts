// A real OpenID Connect provider on loopback. Its accounts are "admin", "dev" and "guest".
import { generateKeyPairSync, type KeyObject, randomUUID, sign } from 'node:crypto';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import Provider from 'oidc-provider';
import type { Page } from 'playwright-core';

export const CLIENT = { id: 'dkron', secret: 'client secret: 100%' };
const GROUPS: Record<string, string[]> = { admin: ['cn=ops,dc=example'], dev: ['developers'], guest: ['x'] };

export interface Key {
  kid: string;
  key: KeyObject;
}
export const makeKey = (): Key => ({
  kid: randomUUID(),
  key: generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey,
});

export const encodePart = (part: object) => Buffer.from(JSON.stringify(part)).toString('base64url');

export class IdentityProvider {
  issuer = '';
  isDown = false;
  private redirect = '';
  private keys: Key[] = [];
  private handle: RequestListener = () => {};
  private readonly server = createServer((request, response) => {
    // Its development pages would load a font from the internet.
    response.setHeader('Content-Security-Policy', "style-src 'unsafe-inline'");
    if (this.isDown) response.writeHead(503).end();
    else this.handle(request, response);
  });

  /** Under the name localhost it is another site than dkron, as in production. */
  async start(redirect: string) {
    await new Promise<void>((resolve) => this.server.listen(0, '127.0.0.1', resolve));
    this.issuer = `http://localhost:${(this.server.address() as AddressInfo).port}`;
    this.redirect = redirect;
    this.useKeys([makeKey()]);
  }

  /** Publishes all of them, and signs with the first. */
  useKeys(keys: Key[]) {
    this.keys = keys;
    this.handle = new Provider(this.issuer, {
      clients: [{ client_id: CLIENT.id, client_secret: CLIENT.secret, redirect_uris: [this.redirect] }],
      jwks: { keys: keys.map(({ kid, key }) => ({ ...key.export({ format: 'jwk' }), kid })) },
      claims: { email: ['email'], profile: ['groups'] },
      conformIdTokenClaims: false,
      cookies: { keys: [randomUUID()] },
      pkce: { required: () => true },
      ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
      findAccount: (_, sub) => ({
        accountId: sub,
        claims: () => ({ sub, email: `${sub}@example.com`, groups: GROUPS[sub] }),
      }),
    }).callback();
  }

  /** A JWT as the provider would issue it to "dev", with some changes. */
  jwt(changes: object = {}, { kid, key } = this.keys[0]!) {
    const exp = Math.floor(Date.now() / 1000) + 600;
    const claims = { iss: this.issuer, aud: CLIENT.id, sub: 'dev', exp, groups: GROUPS.dev, ...changes };
    const content = `${encodePart({ alg: 'RS256', kid })}.${encodePart(claims)}`;
    return `${content}.${sign('sha256', Buffer.from(content), key).toString('base64url')}`;
  }

  close() {
    this.server.closeAllConnections();
    this.server.close();
  }
}

/** Fills in the provider's login and consent pages. */
export async function logInAs(page: Page, account: string) {
  await page.locator('[name=login]').fill(account);
  await page.locator('[name=password]').fill('any');
  await page.getByRole('button', { name: 'Sign-in' }).click();
  await page.getByRole('button', { name: 'Continue' }).click();
}
