public import Platform

/// One of the last versions of a service, to compare with and to return to.
public struct ServiceVersion: ClusterObject {
    public static let table = "service-version"
    /// How many are kept of each service.
    public static let limit = 10

    /// Why the managers have taken an update back.
    public struct UpdateFailure: Codable, Sendable, Equatable {
        /// For people: `because ...`.
        public var cause: String
        /// The task that has failed; nil if no single one has.
        public var taskID: String?

        public init(_ cause: String, taskID: String? = nil) {
            self.cause = cause
            self.taskID = taskID
        }

        enum CodingKeys: String, CodingKey {
            case cause = "Cause"
            case taskID = "TaskID"
        }
    }

    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public var serviceID: String
    /// Counts the versions of the service from 1.
    public var number: UInt64
    public var spec: ServiceSpec
    /// Version of the tasks made from it.
    public var specVersion: ObjectVersion
    /// The author; nil if unknown.
    public var author: String?
    /// The action that made it: `created`, `updated`, `rollback to 3`.
    public var reason: String
    /// Whether all tasks once ran with it.
    public var worked: Bool?
    /// Whether it is the one that the service is to have. Only in answers, as the next two.
    public var isPresent: Bool?
    public var runningTasks: UInt64?
    /// Objects that it names and that were removed, so that nobody can return to it: `secret db-password`.
    public var missing: [String]?
    /// Set if an automatic rollback has made it.
    public var updateFailure: UpdateFailure?

    public var name: String? { nil }

    public init(
        of service: Service, number: UInt64, createdAt: Timestamp, author: String?, reason: String, worked: Bool? = nil
    ) {
        id = "\(service.id).\(number)"
        self.createdAt = createdAt
        updatedAt = createdAt
        serviceID = service.id
        self.number = number
        spec = service.spec
        specVersion = service.specVersion
        self.author = author
        self.reason = reason
        self.worked = worked
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case serviceID = "ServiceID"
        case number = "Number"
        case spec = "Spec"
        case specVersion = "SpecVersion"
        case author = "Author"
        case reason = "Reason"
        case worked = "Worked"
        case isPresent = "Present"
        case runningTasks = "RunningTasks"
        case missing = "Missing"
        case updateFailure = "UpdateFailure"
    }
}
