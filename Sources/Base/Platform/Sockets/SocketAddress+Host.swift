extension SocketAddress {
    /// The IP address without its port, or the path of a unix socket.
    public var hostText: String {
        switch self {
        case .ipv4(let address, _): "\(address)"
        case .ipv6(let address, _): "\(address)"
        case .unix(let path): path
        }
    }
}
