export const logError = (error) => console.log(`handled: ${error.message}`);
