/** Describes an e-mail as an HTTP write, so that everything that counts outside effects counts it too. */
import { createHash } from 'node:crypto';
import type { Email } from 'postal-mime';
import { mailText } from '../model/mail-text.ts';
import { maxKeptBytes } from './size-limits.ts';
import type { WireRequest } from './wire.ts';

export interface MailEnvelope {
  readonly sender: string;
  readonly recipients: readonly string[];
}

/** Headers such as Message-ID and Date, the encoding and the MIME boundaries do not count. */
export function describeMail({ sender, recipients }: MailEnvelope, mail: Email): WireRequest {
  const body = JSON.stringify({
    from: sender,
    to: recipients.toSorted().join(', '),
    subject: bounded(mail.subject),
    text: bounded(mail.text),
    html: bounded(mail.html),
    attachments: bounded(mail.attachments.map(({ filename }) => filename).join(', ')),
  });
  // The content of a file cannot be renamed, so it only tells a duplicate from another message.
  const hash = createHash('sha256').update(body);
  for (const { content } of mail.attachments)
    hash.update(content instanceof ArrayBuffer ? new Uint8Array(content) : content);
  const headers = Object.fromEntries(mail.headers.map(({ key, value }) => [key, value]));
  return {
    text: mailText,
    effect: 'write',
    http: { method: 'SMTP', path: '', digest: hash.digest('hex'), body, headers },
  };
}

/** A digest stands for the end of a long text. */
function bounded(whole = ''): string {
  const text = whole.replaceAll('\r\n', '\n').trim();
  if (text.length <= maxKeptBytes) return text;
  const digest = createHash('sha256').update(text.slice(maxKeptBytes)).digest('hex');
  return `${text.slice(0, maxKeptBytes)} ${digest}`;
}
