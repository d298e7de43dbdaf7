# shellcheck shell=sh
# Creates or repairs the veth pair of HairpinLink. Both ends share one MAC address, so that no ARP is needed. udev would
# replace an address that was not given at the creation.
set -e
device=$1 sending_device=$2 address=$3 next_hop=$4 mac=02:00:00:00:73:73
cd /proc/sys/net/ipv4/conf
[ -e "$device" ] || ip link add "$device" address $mac type veth peer name "$sending_device" address $mac
echo 2 >"$device/rp_filter"
echo 1 >"$device/forwarding"
# Setting a value again would wake every program that watches the host's interfaces.
state=$(printf '%s\n' "address show dev $device" "address show dev $sending_device" "route show table local dev $sending_device" |
    ip -batch -)
link=",NOARP,UP,LOWER_UP> mtu 1500 "
case $state in
    *"$link"*"ether $mac"*"inet $address/32"*"$link"*"ether $mac"*"$next_hop"*) exit ;;
esac
exec ip -batch - <<END
link set $device address $mac mtu 1500 arp off addrgenmode none up
link set $sending_device address $mac mtu 1500 arp off addrgenmode none up
address replace $address/32 dev $device
route replace $next_hop/32 dev $sending_device table local
END
