/// The source of a log: a whole service, with tasks that are yet to come, or one task.
public struct LogSubject: Sendable, Equatable {
    public let serviceID: String
    /// Nil: all of the service's tasks.
    public let taskID: String?

    public init(serviceID: String, taskID: String? = nil) {
        self.serviceID = serviceID
        self.taskID = taskID
    }
}
