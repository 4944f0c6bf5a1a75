/**
 * Checks commands without running them.
 *
 * ARGV: for each command, its number of words and then the words.
 * Returns one word per command: 'ok', 'denied', 'missing', or 'unchecked' (it exists, but the server
 * is older than Redis 7 and cannot check an ACL from a script).
 */
export const preflightScript = `
local function check(command)
  if redis.acl_check_cmd then
    local exists, allowed = pcall(redis.acl_check_cmd, unpack(command))
    if not exists then return 'missing' end
    return allowed and 'ok' or 'denied'
  end
  -- Without arguments, a command that writes fails before it runs.
  local reply = redis.pcall(command[1])
  local unknown = type(reply) == 'table' and reply.err and string.find(string.lower(reply.err), 'unknown')
  return unknown and 'missing' or 'unchecked'
end
local results, at = {}, 1
while at <= #ARGV do
  local words = tonumber(ARGV[at])
  results[#results + 1] = check({unpack(ARGV, at + 1, at + words)})
  at = at + words + 1
end
return results
`;
