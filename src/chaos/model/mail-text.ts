/** The text of every request to an SMTP stub, and the name under which `serial` compares them. */
export const mailText = 'SMTP message';
