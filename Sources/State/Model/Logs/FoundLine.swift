public import DockerAPI
public import Platform

/// One line of the answer to `GET /cluster/logs`: a line that a task wrote, or a request to a route.
public struct FoundLine: Codable, Sendable, Equatable {
    public var time: Timestamp
    /// The host name of the node that keeps it.
    public var node = ""
    public var service: String
    public var serviceID: String
    public var stack: String?
    /// The task's name, such as `web.1`.
    public var task: String?
    public var taskID: String?
    public var stream: LogStream?
    /// The line without its newline; nil for a request. Bytes that are not UTF-8 are replaced.
    public var text: String?
    /// True for a line that only stands near a hit.
    public var isContext: Bool?
    public var request: RequestRecord?

    public init(time: Timestamp, of owner: LogOwner) {
        self.time = time
        service = owner.service
        serviceID = owner.serviceID
        stack = owner.stack
    }

    enum CodingKeys: String, CodingKey {
        case time = "Time"
        case node = "Node"
        case service = "Service"
        case serviceID = "ServiceID"
        case stack = "Stack"
        case task = "Task"
        case taskID = "TaskID"
        case stream = "Stream"
        case text = "Text"
        case isContext = "IsContext"
        case request = "Request"
    }
}
