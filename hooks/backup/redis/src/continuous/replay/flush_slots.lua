-- Deletes the keys of the slots in ARGV from all databases, on a server without cluster support.
local flushed, remainders = {}, {}
for _, slot in ipairs(ARGV) do flushed[tonumber(slot)] = true end
for byte = 0, 255 do
  local crc = byte * 256
  for _ = 1, 8 do crc = bit.band(bit.bxor(crc * 2, crc >= 0x8000 and 0x1021 or 0), 0xffff) end
  remainders[byte] = crc
end

local function slot_of(key)
  local tag, crc = key:match('{([^}]*)}'), 0
  local hashed = tag and tag ~= '' and tag or key
  for index = 1, #hashed do
    crc = bit.bxor(crc % 256 * 256, remainders[bit.bxor(bit.rshift(crc, 8), hashed:byte(index))])
  end
  return crc % 16384
end

for database in redis.call('INFO', 'keyspace'):gmatch('db(%d+):') do
  redis.call('SELECT', database)
  local cursor = '0'
  repeat
    local page = redis.call('SCAN', cursor, 'COUNT', 1000)
    cursor = page[1]
    for _, key in ipairs(page[2]) do
      if flushed[slot_of(key)] then redis.call('DEL', key) end
    end
  until cursor == '0'
end
