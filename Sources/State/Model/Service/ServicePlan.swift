/// The effects of a service's change on its tasks, before anything happens.
public struct ServicePlan: Codable, Sendable, Equatable {
    /// The effect on a slot.
    public enum Action: String, Codable, Sendable {
        /// A task starts where there was none.
        case create
        /// A new task takes the place of one, on the same node or on another.
        case replace
        case stop, stay
        /// A task has no node to run on.
        case wait
    }

    /// The effect on one slot, or on one node's task in a global service.
    public struct Step: Codable, Sendable, Equatable {
        public var action: Action
        /// `web.1`, or `web` in a global service.
        public var task: String
        /// Host name of the node; nil if there is none.
        public var node: String?
        /// Host name of the former task's node.
        public var formerNode: String?
        public var reason: String?
        /// Whether it happens only once the canaries are promoted.
        public var afterPromotion: Bool?
        private var statedWait: Bool?

        /// Whether `reason` says what the task waits for, which is not a node with room.
        public var namesWait: Bool {
            get { statedWait == true }
            set { statedWait = newValue ? true : nil }
        }

        public init(
            _ action: Action, _ task: String, node: String? = nil, formerNode: String? = nil, reason: String? = nil,
            afterPromotion: Bool? = nil
        ) {
            self.action = action
            self.task = task
            self.node = node
            self.formerNode = formerNode
            self.reason = reason
            self.afterPromotion = afterPromotion
        }

        enum CodingKeys: String, CodingKey {
            case action = "Action"
            case task = "Task"
            case node = "Node"
            case formerNode = "FormerNode"
            case reason = "Reason"
            case afterPromotion = "AfterPromotion"
            case statedWait = "NamesWait"
        }
    }

    /// In the order in which they happen; those that stay come last.
    public var steps: [Step]
    /// Settings that are likely not meant so.
    public var warnings: [String]
    /// The image that the service would have, with its digest if that is known. Older managers leave it out.
    public var image: String?

    public init(steps: [Step], warnings: [String] = [], image: String? = nil) {
        self.steps = steps
        self.warnings = warnings
        self.image = image
    }

    enum CodingKeys: String, CodingKey {
        case steps = "Steps"
        case warnings = "Warnings"
        case image = "Image"
    }
}
