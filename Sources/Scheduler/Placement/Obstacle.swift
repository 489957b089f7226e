/// Why a node does not take a task, in the order in which nodes are examined: what stays as it is comes before what may change by
/// itself, so that the reason named first is one that somebody has to act on.
enum Obstacle: Int {
    case unavailable
    case platform
    case version
    case encryption
    case ipv6
    case btrfs
    case isolation
    case constraints
    case without
    case beside
    case processors
    case memory
    case otherResource
    case hostPort
    case replicasPerNode
}
