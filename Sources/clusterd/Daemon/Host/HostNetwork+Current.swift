import DNS
import HTTP
import Model
import Overlay
import Platform

/// This host's own network, as the kernel and its resolver's configuration say.
extension HostNetwork {
    /// Where systemd-resolved names the real servers while /etc/resolv.conf names itself.
    private static let resolvedFile = "/run/systemd/resolve/resolv.conf"
    private static let fileLimit = 1 << 16

    /// The subnets that the host uses now.
    static func current() -> HostNetwork {
        HostNetwork(subnets: ((try? HostSubnet.all(nameServers: nameServers())) ?? []).map(\.prefix))
    }

    @Sendable static func nameServers() -> [IPv4Address] {
        [UpstreamServers.hostFile, resolvedFile].flatMap { file -> [IPv4Address] in
            guard let text = try? Files.readText(file, limit: fileLimit) else { return [] }
            return UpstreamServers(resolvConf: text).servers.compactMap {
                if case .ipv4(let address, _) = $0 { address } else { nil }
            }
        }
    }

    /// Before the node becomes a member: without a subnet for their bridge, no container would start.
    ///
    /// - Throws: `HTTPError` 400 that names the setting.
    static func check(_ pool: SubnetPool) throws {
        do {
            _ = try HostSubnet.free(in: pool, nameServers: nameServers())
        } catch let error as OverlayError where error.code == .subnetsExhausted {
            throw HTTPError(.badRequest, error.message)
        }
    }
}

extension DaemonConfiguration {
    /// Subnets of 65,536 addresses, or the whole pool where it is smaller.
    var gatewaySubnets: SubnetPool {
        gatewayPool.map { SubnetPool(base: $0, subnetLength: max(16, $0.length)) } ?? .gatewayDefault
    }
}
