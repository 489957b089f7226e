import HTTP
package import Model
import Overlay
package import Platform

extension AddressPool {
    /// The lowest free subnet; nil if there is none.
    ///
    /// The default pool also stays out of the surroundings of the hosts' subnets, as long as it has other space.
    ///
    /// - Parameter length: of its prefix; nil for `subnetSize`.
    func freeSubnet(length: Int? = nil, besides networks: [IPv4Prefix], hosts: [IPv4Prefix]) -> IPv4Prefix? {
        let lowest = { (avoided: [IPv4Prefix]) in
            SubnetPool.subnet(of: prefixes, length: length ?? Int(subnetSize), avoiding: networks + avoided)
        }
        return (isDefault ? lowest(hosts.map(HostNetwork.surroundings)) : nil) ?? lowest(hosts)
    }

    /// Validates a pool that a user has given.
    ///
    /// - Parameters:
    ///   - hosts: the subnets that the hosts use.
    ///   - advice: what to do if those cover the whole pool.
    /// - Throws: `HTTPError` that names the invalid value.
    package func check(hosts: [IPv4Prefix], advice: String) throws {
        guard !ranges.isEmpty else { throw HTTPError(.badRequest, "the address pool needs at least one range") }
        guard (16...29).contains(subnetSize) else {
            throw HTTPError(
                .badRequest, "invalid subnet size \(subnetSize) for the default address pool: it must be from 16 to 29")
        }
        for text in ranges {
            if text.utf8.contains(UInt8(ascii: ":")) {
                throw HTTPError(
                    .notImplemented,
                    "an IPv6 address pool (--default-addr-pool \(text.prefix(60))) is not supported yet")
            }
            if let problem = problem(withRange: text) {
                throw HTTPError(.badRequest, "invalid default address pool \(text.prefix(60)): \(problem)")
            }
        }
        guard freeSubnet(besides: [], hosts: hosts) != nil else {
            throw HTTPError(
                .badRequest,
                "the hosts use the whole address pool \(ranges.joined(separator: ", ")) themselves: they have routes or name "
                    + "servers there. \(advice)")
        }
    }
}
